/* One SSL_CTX from PEM files. */
#include "services/grpc/credentials.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "services/grpc/expiry.h"
#include "services/grpc/selfcert.h"
#include "common/os/log.h"

static const unsigned char alpn[] = "\x02h2";

static int select_alpn(SSL *ssl, const unsigned char **out,
		       unsigned char *out_bytes, const unsigned char *in,
		       unsigned int in_bytes, void *arg)
{
	unsigned char *chosen;

	(void)ssl;
	(void)arg;
	if (SSL_select_next_proto(&chosen, out_bytes, alpn, sizeof(alpn) - 1,
				  in, in_bytes) != OPENSSL_NPN_NEGOTIATED)
		return SSL_TLSEXT_ERR_ALERT_FATAL;
	*out = chosen;
	return SSL_TLSEXT_ERR_OK;
}

/* OpenSSL's first reason, which is the cause; the rest is forgotten. */
static enum rfs_err refuse(const char *option, const char *path)
{
	unsigned long code = ERR_peek_error();
	const char *reason = ERR_SYSTEM_ERROR(code)
				     ? strerror(ERR_GET_REASON(code))
				     : ERR_reason_error_string(code);

	log_error("%s: %s: %s", option, path,
		  reason != NULL ? reason : "not usable");
	ERR_clear_error();
	return RFS_ERR_INVALID;
}

static enum rfs_err check_private(const char *path)
{
	struct stat status;

	if (stat(path, &status) != 0) {
		log_errno("grpc.key: %s", path);
		return errno == ENOENT ? RFS_ERR_NOENT : RFS_ERR_IO;
	}
	if ((status.st_mode & 077) != 0) {
		log_error("grpc.key: %s: others may read it; run: chmod 400 %s",
			  path, path);
		return RFS_ERR_DENIED;
	}
	return RFS_ERR_OK;
}

static enum rfs_err use_key(SSL_CTX *context, const char *path,
			    const char *certificate)
{
	BIO *file = BIO_new_file(path, "r");
	enum rfs_err err = RFS_ERR_INVALID;
	EVP_PKEY *key;

	if (file == NULL)
		return refuse("grpc.key", path);
	/* With an empty passphrase OpenSSL does not ask on the terminal. */
	key = PEM_read_bio_PrivateKey(file, NULL, NULL, (char *)"");
	BIO_free(file);
	if (key == NULL)
		log_error("grpc.key: %s: not a PEM key, or it has a passphrase",
			  path);
	else if (X509_check_private_key(SSL_CTX_get0_certificate(context),
					key) != 1)
		log_error("grpc.key: %s: not the key of the first certificate "
			  "in %s",
			  path, certificate);
	else if (SSL_CTX_use_PrivateKey(context, key) != 1)
		err = refuse("grpc.key", path);
	else
		err = RFS_ERR_OK;
	ERR_clear_error();
	EVP_PKEY_free(key);
	return err;
}

static enum rfs_err use_files(SSL_CTX *context, const char *certificate,
			      const char *key)
{
	enum rfs_err err = check_private(key);

	if (err != RFS_ERR_OK)
		return err;
	if (SSL_CTX_use_certificate_chain_file(context, certificate) != 1)
		return refuse("grpc.certificate", certificate);
	return use_key(context, key, certificate);
}

static void demand_client_certificates(SSL_CTX *context)
{
	SSL_CTX_set_verify(context,
			   SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
			   NULL);
}

static enum rfs_err use_client_ca(SSL_CTX *context, const char *path)
{
	STACK_OF(X509_NAME) * names;

	if (path[0] == '\0')
		return RFS_ERR_OK;
	if (SSL_CTX_load_verify_file(context, path) != 1)
		return refuse("grpc.client_ca", path);
	names = SSL_load_client_CA_file(path);
	if (names == NULL)
		return refuse("grpc.client_ca", path);
	SSL_CTX_set_client_CA_list(context, names);
	demand_client_certificates(context);
	return RFS_ERR_OK;
}

static SSL_CTX *bare_context(void)
{
	SSL_CTX *context = SSL_CTX_new(TLS_server_method());

	if (context == NULL)
		return NULL;
	SSL_CTX_set_options(context, SSL_OP_NO_TICKET |
					     SSL_OP_NO_RENEGOTIATION |
					     SSL_OP_NO_COMPRESSION);
	SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE |
					  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
					  SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_alpn_select_cb(context, select_alpn, NULL);
	if (SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
	    SSL_CTX_set_num_tickets(context, 0) != 1) {
		SSL_CTX_free(context);
		return NULL;
	}
	return context;
}

static enum rfs_err fill(SSL_CTX *context, const struct config *config)
{
	struct selfcert own;
	enum rfs_err err;

	if (config->grpc.certificate[0] != '\0')
		return use_files(context, config->grpc.certificate,
				 config->grpc.key);
	err = selfcert_load(config, &own);
	if (err != RFS_ERR_OK)
		return err;
	if (SSL_CTX_use_certificate(context, own.certificate) != 1 ||
	    SSL_CTX_use_PrivateKey(context, own.key) != 1)
		err = refuse("grpc", "the node's own certificate");
	selfcert_fini(&own);
	return err;
}

enum rfs_err credentials_load(const struct config *config, SSL_CTX **context)
{
	SSL_CTX *made = bare_context();
	enum rfs_err err;

	if (made == NULL) {
		log_error("grpc: OpenSSL refused to set up TLS 1.3");
		return RFS_ERR_NOMEM;
	}
	err = fill(made, config);
	if (err == RFS_ERR_OK)
		err = use_client_ca(made, config->grpc.client_ca);
	if (err != RFS_ERR_OK) {
		SSL_CTX_free(made);
		return err;
	}
	*context = made;
	return RFS_ERR_OK;
}

/* ---- from one process to another ---- */

/* PEM follows: the key, the certificate, its chain, then the authorities. */
struct packed_counts {
	int chain;
	int authorities;
};

static bool pack_all(BIO *out, const STACK_OF(X509) * certificates)
{
	for (int i = 0; i < sk_X509_num(certificates); i++)
		if (PEM_write_bio_X509_AUX(out,
					   sk_X509_value(certificates, i)) != 1)
			return false;
	return true;
}

enum rfs_err credentials_pack(const struct config *config, BIO *out)
{
	STACK_OF(X509) *chain = NULL;
	SSL_CTX *context;
	enum rfs_err err = credentials_load(config, &context);

	if (err != RFS_ERR_OK)
		return err;
	STACK_OF(X509) *authorities =
		X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));

	SSL_CTX_get0_chain_certs(context, &chain);
	const struct packed_counts counts = {sk_X509_num(chain),
					     sk_X509_num(authorities)};

	if (authorities == NULL ||
	    BIO_write(out, &counts, sizeof(counts)) != sizeof(counts) ||
	    PEM_write_bio_PrivateKey(out, SSL_CTX_get0_privatekey(context),
				     NULL, NULL, 0, NULL, NULL) != 1 ||
	    PEM_write_bio_X509(out, SSL_CTX_get0_certificate(context)) != 1 ||
	    !pack_all(out, chain) || !pack_all(out, authorities))
		err = refuse("grpc", "copying the certificates");
	sk_X509_pop_free(authorities, X509_free);
	SSL_CTX_free(context);
	return err;
}

static int add_to_chain(SSL_CTX *context, X509 *certificate)
{
	return (int)SSL_CTX_add1_chain_cert(context, certificate);
}

static int add_authority(SSL_CTX *context, X509 *certificate)
{
	demand_client_certificates(context);
	return X509_STORE_add_cert(SSL_CTX_get_cert_store(context),
				   certificate) == 1 &&
	       SSL_CTX_add_client_CA(context, certificate) == 1;
}

static bool unpack_some(BIO *in, int count, SSL_CTX *context,
			int (*use)(SSL_CTX *context, X509 *certificate))
{
	bool good = true;

	for (int i = 0; i < count && good; i++) {
		X509 *certificate = PEM_read_bio_X509_AUX(in, NULL, NULL, NULL);

		good = certificate != NULL && use(context, certificate) == 1;
		X509_free(certificate);
	}
	return good;
}

enum rfs_err credentials_unpack(const void *packed, size_t bytes,
				SSL_CTX **context)
{
	BIO *in = BIO_new_mem_buf(packed, (int)bytes);
	SSL_CTX *made = bare_context();
	struct packed_counts counts = {0};
	EVP_PKEY *key = NULL;

	if (in != NULL && made != NULL &&
	    BIO_read(in, &counts, sizeof(counts)) == sizeof(counts))
		key = PEM_read_bio_PrivateKey(in, NULL, NULL, (char *)"");
	bool good = key != NULL &&
		    unpack_some(in, 1, made, SSL_CTX_use_certificate) &&
		    SSL_CTX_use_PrivateKey(made, key) == 1 &&
		    unpack_some(in, counts.chain, made, add_to_chain) &&
		    unpack_some(in, counts.authorities, made, add_authority);

	EVP_PKEY_free(key);
	BIO_free(in);
	if (!good) {
		SSL_CTX_free(made);
		return refuse("grpc", "copying the certificates");
	}
	*context = made;
	return RFS_ERR_OK;
}

/* ---- for the command line ---- */

bool credentials_check(const struct config *config)
{
	SSL_CTX *context = bare_context();
	bool usable;

	if (context == NULL) {
		log_error("grpc: OpenSSL refused to set up TLS 1.3");
		return false;
	}
	usable = config->grpc.certificate[0] == '\0' ||
		 fill(context, config) == RFS_ERR_OK;
	usable &= use_client_ca(context, config->grpc.client_ca) == RFS_ERR_OK;
	usable = usable && expiry_check(context, config);
	SSL_CTX_free(context);
	return usable;
}

enum rfs_err credentials_print(const struct config *config)
{
	SSL_CTX *context;
	enum rfs_err err = credentials_load(config, &context);
	STACK_OF(X509) *chain = NULL;

	if (err != RFS_ERR_OK)
		return err;
	if (PEM_write_X509(stdout, SSL_CTX_get0_certificate(context)) != 1)
		err = RFS_ERR_IO;
	SSL_CTX_get0_chain_certs(context, &chain);
	for (int i = 0; i < sk_X509_num(chain); i++) {
		if (PEM_write_X509(stdout, sk_X509_value(chain, i)) != 1)
			err = RFS_ERR_IO;
	}
	if (fflush(stdout) != 0)
		err = RFS_ERR_IO;
	SSL_CTX_free(context);
	return err;
}
