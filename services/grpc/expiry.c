/* notBefore and notAfter against the wall clock, which clients use too. */
#include "services/grpc/expiry.h"

#include <time.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

#define WARN_SEC ((time_t)EXPIRY_WARN_DAYS * 24 * 60 * 60)

/* The option and file of a certificate, for messages. */
struct source {
	const char *option;
	const char *path;
	enum log_level invalid_level;
};

static void log_date(const struct source *source, enum log_level level,
		     const X509 *certificate, const char *event,
		     const ASN1_TIME *when, const char *advice)
{
	char subject[128] = "";
	char date[32] = "an unreadable date";
	struct tm parts;

	X509_NAME_oneline(X509_get_subject_name(certificate), subject,
			  sizeof(subject));
	if (ASN1_TIME_to_tm(when, &parts) == 1)
		strftime(date, sizeof(date), "%F %R UTC", &parts);
	log_line(level, "%s: %s: \"%s\" %s %s; %s", source->option,
		 source->path, subject, event, date, advice);
}

static bool check_one(const struct source *source, const X509 *certificate)
{
	static const char renew[] = "renew it, then reload";
	const ASN1_TIME *from = X509_get0_notBefore(certificate);
	const ASN1_TIME *until = X509_get0_notAfter(certificate);
	const time_t now = (time_t)(clock_wall_ns() / NS_PER_SEC);

	if (ASN1_TIME_cmp_time_t(from, now) > 0) {
		log_date(source, source->invalid_level, certificate,
			 "is not valid before", from,
			 "check this host's clock");
		return false;
	}
	if (ASN1_TIME_cmp_time_t(until, now) < 0) {
		log_date(source, source->invalid_level, certificate,
			 "expired on", until, renew);
		return false;
	}
	if (ASN1_TIME_cmp_time_t(until, now + WARN_SEC) <= 0)
		log_date(source, LOG_LEVEL_WARN, certificate,
			 "expires soon, on", until, renew);
	return true;
}

static bool check_chain(SSL_CTX *context, const char *path)
{
	const struct source source = {"grpc.certificate", path,
				      LOG_LEVEL_ERROR};
	bool valid = check_one(&source, SSL_CTX_get0_certificate(context));
	STACK_OF(X509) *chain = NULL;

	SSL_CTX_get0_chain_certs(context, &chain);
	for (int i = 0; i < sk_X509_num(chain); i++)
		valid &= check_one(&source, sk_X509_value(chain, i));
	return valid;
}

/* While an authority is being replaced, the file has the old and the new. */
static bool check_authorities(SSL_CTX *context, const char *path)
{
	const struct source source = {"grpc.client_ca", path, LOG_LEVEL_WARN};
	STACK_OF(X509) *all =
		X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
	bool any = false;

	for (int i = 0; i < sk_X509_num(all); i++)
		any |= check_one(&source, sk_X509_value(all, i));
	sk_X509_pop_free(all, X509_free);
	if (!any)
		log_error("%s: %s: no authority in it is valid now, so all "
			  "clients are refused",
			  source.option, path);
	return any;
}

bool expiry_check(SSL_CTX *context, const struct config *config)
{
	bool valid = true;

	if (config->grpc.certificate[0] != '\0')
		valid &= check_chain(context, config->grpc.certificate);
	if (config->grpc.client_ca[0] != '\0')
		valid &= check_authorities(context, config->grpc.client_ca);
	return valid;
}
