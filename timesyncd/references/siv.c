/* Nettle names the cipher after one half of its key. */
#include "timesyncd/references/siv.h"

#include <nettle/siv-cmac.h>
#include <string.h>

_Static_assert(SIV_CMAC_AES128_KEY_SIZE == NTS_KEY_BYTES &&
		       SIV_DIGEST_SIZE == NTS_TAG_BYTES,
	       "AEAD_AES_SIV_CMAC_256");

static void seal_text(const uint8_t key[NTS_KEY_BYTES], struct bytes nonce,
		      struct bytes associated, struct bytes plain,
		      uint8_t *sealed)
{
	struct siv_cmac_aes128_ctx context;

	siv_cmac_aes128_set_key(&context, key);
	siv_cmac_aes128_encrypt_message(&context, nonce.bytes, nonce.data,
					associated.bytes, associated.data,
					plain.bytes + NTS_TAG_BYTES, sealed,
					plain.data);
	explicit_bzero(&context, sizeof(context));
}

static bool open_text(const uint8_t key[NTS_KEY_BYTES], struct bytes nonce,
		      struct bytes associated, struct bytes sealed,
		      uint8_t *plain)
{
	struct siv_cmac_aes128_ctx context;
	int authentic;

	siv_cmac_aes128_set_key(&context, key);
	authentic = siv_cmac_aes128_decrypt_message(
		&context, nonce.bytes, nonce.data, associated.bytes,
		associated.data, sealed.bytes - NTS_TAG_BYTES, plain,
		sealed.data);
	explicit_bzero(&context, sizeof(context));
	return authentic == 1;
}

const struct nts_cipher siv_cipher = {.seal = seal_text, .open = open_text};
