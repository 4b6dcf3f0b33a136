// cjose, for the signatures of JSON Web Tokens.
#pragma once
#include <stdbool.h>

/// Whether `token` (compact JWS) is signed by `key` (a JWK as JSON). The caller checks the algorithm and the claims.
bool lbx_jws_verify(const char *token, const char *key);
