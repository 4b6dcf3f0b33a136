#include "CRSA.h"
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

lbx_rsa *lbx_rsa_generate(unsigned bits) {
	return EVP_RSA_gen(bits);
}

void lbx_rsa_free(lbx_rsa *key) {
	EVP_PKEY_free(key);
}

size_t lbx_rsa_public_pem(lbx_rsa *key, uint8_t *out, size_t capacity) {
	BIO *memory = BIO_new(BIO_s_mem());
	size_t count = 0;
	if (memory && PEM_write_bio_PUBKEY(memory, key))
		BIO_read_ex(memory, out, capacity, &count);
	BIO_free(memory);
	return count;
}

size_t lbx_rsa_decrypt_oaep(lbx_rsa *key, const uint8_t *bytes, size_t count, uint8_t *out, size_t capacity) {
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
	int done = context && EVP_PKEY_decrypt_init(context) > 0 &&
	           EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_OAEP_PADDING) > 0 &&
	           EVP_PKEY_decrypt(context, out, &capacity, bytes, count) > 0;
	EVP_PKEY_CTX_free(context);
	ERR_clear_error();
	return done ? capacity : 0;
}
