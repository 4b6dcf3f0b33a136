// An RSA key pair on OpenSSL, for passwords that MySQL clients send without TLS. Any threads may use a key at once.
#pragma once
#include <stddef.h>
#include <stdint.h>

typedef struct evp_pkey_st lbx_rsa;

// NULL on failure.
lbx_rsa *lbx_rsa_generate(unsigned bits);
void lbx_rsa_free(lbx_rsa *key);

// Both return the bytes written to `out`, or 0 on failure.
size_t lbx_rsa_public_pem(lbx_rsa *key, uint8_t *out, size_t capacity);
size_t lbx_rsa_decrypt_oaep(lbx_rsa *key, const uint8_t *bytes, size_t count, uint8_t *out, size_t capacity);
