/* The cipher AEAD_AES_SIV_CMAC_256 for core/nts.h. It uses Nettle, because the
 * AES-SIV of OpenSSL 3.0 fails on an empty plaintext, which every NTS request
 * has. */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_SIV_H
#define RAFTFS_TIMESYNCD_REFERENCES_SIV_H

#include "timesyncd/core/nts.h"

extern const struct nts_cipher siv_cipher;

#endif
