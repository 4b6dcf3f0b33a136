#include "CKafka.h"
#include <errno.h>

int lbx_kafka_dial(int descriptor, const struct sockaddr *address, int size, int is_allowed) {
	if (!is_allowed)
		return EACCES;
	return connect(descriptor, address, size) == 0 || errno == EINPROGRESS ? 0 : errno;
}

rd_kafka_resp_err_t lbx_kafka_produce(rd_kafka_t *client, rd_kafka_topic_t *topic, const uint8_t *key, long key_size,
                                      const uint8_t *value, long value_size, rd_kafka_headers_t *headers) {
	return rd_kafka_producev(
		client, RD_KAFKA_V_RKT(topic), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
		RD_KAFKA_V_KEY((key_size < 0 ? NULL : key), (key_size < 0 ? 0 : key_size)),
		RD_KAFKA_V_VALUE((value_size < 0 ? NULL : (void *)value), (value_size < 0 ? 0 : value_size)),
		RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_END);
}
