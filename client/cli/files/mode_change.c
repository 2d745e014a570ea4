/* Interprets a mode by the grammar of POSIX chmod. */
#include "client/cli/files/mode_change.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define ALL	07777u
#define SET_IDS 06000u

/* The bits of all letters at *text that are in `letters`; skips them. */
static uint32_t take_letters(const char **text, const char *letters,
			     const uint32_t *bits)
{
	uint32_t taken = 0;

	for (size_t left = strspn(*text, letters); left > 0; left--)
		taken |= bits[strchr(letters, *(*text)++) - letters];
	return taken;
}

/* The permissions after an operator: letters, or those that u, g or o has. */
static uint32_t take_permissions(const char **text, uint32_t mode)
{
	const uint32_t search = S_ISDIR(mode) || (mode & 0111) ? 0111 : 0;
	const uint32_t bits[] = {0444, 0222, 0111, search, SET_IDS, S_ISVTX};

	if (strspn(*text, "ugo") == 0)
		return take_letters(text, "rwxXst", bits);
	const char from = *(*text)++;

	return (mode >> (from == 'u' ? 6 : from == 'g' ? 3 : 0) & 7) * 0111;
}

static bool take_octal(const char **text, uint32_t *bits)
{
	const unsigned long number = strtoul(*text, NULL, 8);

	*text += strspn(*text, "01234567");
	*bits = (uint32_t)number;
	return number <= ALL;
}

/* `cleared`: the bits that "=" takes away. */
static void operate(char sign, uint32_t bits, uint32_t cleared, uint32_t *mode)
{
	if (sign == '=')
		*mode &= ~cleared;
	*mode = sign == '-' ? *mode & ~bits : *mode | bits;
}

/* One clause, such as "go-w+r" or "=644". */
static bool apply_clause(const char **text, uint32_t umask, uint32_t *mode)
{
	static const uint32_t of_users[] = {04700, 02070, 01007, ALL};
	const uint32_t users = take_letters(text, "ugoa", of_users);
	const uint32_t kept = S_ISDIR(*mode) ? SET_IDS : 0;
	uint32_t bits;

	if (strspn(*text, "+-=") == 0)
		return false;
	while (strspn(*text, "+-=") > 0) {
		const char sign = *(*text)++;

		if (strspn(*text, "01234567") > 0) {
			if (users != 0 || !take_octal(text, &bits))
				return false;
			operate(sign, bits, ALL, mode);
			break;
		}
		bits = take_permissions(text, *mode);
		operate(sign, bits & (users != 0 ? users : ~umask),
			(users != 0 ? users : ALL) & ~kept, mode);
	}
	return true;
}

bool mode_change(const char *text, uint32_t umask, uint32_t *mode)
{
	const size_t digits = strspn(text, "01234567");
	uint32_t changed = *mode, bits;

	if (digits > 0) {
		if (!take_octal(&text, &bits))
			return false;
		operate('=', bits,
			S_ISDIR(changed) && digits < 5 ? ALL & ~SET_IDS : ALL,
			&changed);
	} else {
		for (;; text++) {
			if (!apply_clause(&text, umask, &changed))
				return false;
			if (*text != ',')
				break;
		}
	}
	if (*text != '\0')
		return false;
	*mode = changed;
	return true;
}
