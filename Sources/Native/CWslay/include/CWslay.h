// wslay frames WebSocket messages and touches no socket.
#pragma once
#include <wslay/wslay.h>

// The opening handshake's digest: 20 bytes.
void lbx_websocket_sha1(const char *text, uint8_t *digest);
