internal import Base
internal import CKafka

struct KafkaMessage: Equatable {
    var key: [UInt8]?
    var value: [UInt8]?
    var headers: [String: String] = [:]
}

extension KafkaClient {
    /// Fences earlier producers with this transactional id, and ends the transaction that one left open.
    func initTransactions() throws(LeibrixError) {
        try unsafe check(error: rd_kafka_init_transactions(handle, KafkaLimits.transactionMS))
    }

    func beginTransaction() throws(LeibrixError) { try unsafe check(error: rd_kafka_begin_transaction(handle)) }

    /// Waits while the queue is full. A failed delivery fails the transaction's commit.
    func produce(_ message: KafkaMessage) throws(LeibrixError) {
        let headers = unsafe message.headers.isEmpty ? nil : rd_kafka_headers_new(message.headers.count)
        for (name, value) in message.headers { unsafe rd_kafka_header_add(headers, name, -1, value, value.utf8.count) }
        let (key, value) = (message.key, message.value)
        while true {
            let code = unsafe lbx_kafka_produce(
                handle, topic, key ?? [], key?.count ?? -1, value ?? [], value?.count ?? -1, headers)
            if code == RD_KAFKA_RESP_ERR__QUEUE_FULL {
                unsafe rd_kafka_poll(handle, 5)
                continue
            }
            if code != RD_KAFKA_RESP_ERR_NO_ERROR, let headers = unsafe headers {
                unsafe rd_kafka_headers_destroy(headers)
            }
            return try check(code)
        }
    }

    /// Commits the transaction, and in it `offset` as the group's offset of partition 0.
    func commitTransaction(offset: Int64, group: String) throws(LeibrixError) {
        let metadata = unsafe rd_kafka_consumer_group_metadata_new(group)
        defer { unsafe rd_kafka_consumer_group_metadata_destroy(metadata) }
        _ = try unsafe withOffset(offset, of: 0) { (list) throws(LeibrixError) in
            try unsafe check(
                error: rd_kafka_send_offsets_to_transaction(handle, list, metadata, KafkaLimits.transactionMS))
        }
        try unsafe check(error: rd_kafka_commit_transaction(handle, KafkaLimits.transactionMS))
    }

    /// What `commitTransaction` has left for this consumer's group.
    func committedOffset() throws(LeibrixError) -> Int64? {
        let found = try unsafe withOffset(-1, of: 0) { (list) throws(LeibrixError) in
            try check(unsafe rd_kafka_committed(handle, list, KafkaLimits.transactionMS))
        }
        return found < 0 ? nil : found
    }

    private func check(error: OpaquePointer?) throws(LeibrixError) {
        guard let error = unsafe error else { return }
        defer { unsafe rd_kafka_error_destroy(error) }
        throw unavailable(unsafe String(cString: rd_kafka_error_string(error)))
    }
}
