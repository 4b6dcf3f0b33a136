#include "CWslay.h"
#include <openssl/sha.h>
#include <string.h>

void lbx_websocket_sha1(const char *text, uint8_t *digest) {
	SHA1((const unsigned char *)text, strlen(text), digest);
}
