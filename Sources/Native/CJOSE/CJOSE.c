#if !__has_include(<cjose/cjose.h>)
#error "cjose's headers are missing: run scripts/setup of the package Leibrix (docs/clients/swift-library.md)"
#endif
#include "CJOSE.h"

#include <cjose/cjose.h>
#include <openssl/err.h>
#include <string.h>

bool lbx_jws_verify(const char *token, const char *key) {
	cjose_jwk_t *jwk = cjose_jwk_import(key, strlen(key), NULL);
	cjose_jws_t *jws = cjose_jws_import(token, strlen(token), NULL);
	bool valid = jwk && jws && cjose_jws_verify(jws, jwk, NULL);
	if (jws)
		cjose_jws_release(jws);
	if (jwk)
		cjose_jwk_release(jwk);
	// A failure left in this thread's queue would be blamed on its next TLS call.
	ERR_clear_error();
	return valid;
}
