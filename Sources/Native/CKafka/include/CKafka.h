// librdkafka, and the few calls that Swift cannot make by itself.
#pragma once
#include <librdkafka/rdkafka.h>

// For a connect callback: starts connecting, or refuses. Returns 0 or an errno.
int lbx_kafka_dial(int descriptor, const struct sockaddr *address, int size, int is_allowed);

// Queues a copy of one message; a negative size is NULL. On success the headers belong to the library.
rd_kafka_resp_err_t lbx_kafka_produce(rd_kafka_t *client, rd_kafka_topic_t *topic, const uint8_t *key, long key_size,
                                      const uint8_t *value, long value_size, rd_kafka_headers_t *headers);
