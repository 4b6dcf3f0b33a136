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

    /// Waits while the queue is full. A failed delivery fails the transaction's commit. Returns false, and leaves the
    /// transaction as it is, for a message over `message.max.bytes`.
    func produce(_ message: KafkaMessage) throws(LeibrixError) -> Bool {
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
            if code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE { return false }
            try check(code)
            return true
        }
    }

    /// Commits the transaction, and in it `offset` as the group's offset of partition 0.
    func commitTransaction(offset: Int64, group: String) throws(LeibrixError) {
        try send(offset: offset, group: group)
        try unsafe check(error: rd_kafka_commit_transaction(handle, KafkaLimits.transactionMS))
    }

    /// Throws where the broker does not let this producer store an offset, which takes the right to read the topic.
    func checkOffsetAccess(group: String) throws(LeibrixError) {
        try beginTransaction()
        do throws(LeibrixError) { try send(offset: 0, group: group) } catch {
            var error = error
            error.hint = "A sink needs WRITE and READ on its topic, and READ on groups that start with leibrix-."
            throw error
        }
        try unsafe check(error: rd_kafka_abort_transaction(handle, KafkaLimits.transactionMS))
    }

    private func send(offset: Int64, group: String) throws(LeibrixError) {
        let metadata = unsafe rd_kafka_consumer_group_metadata_new(group)
        defer { unsafe rd_kafka_consumer_group_metadata_destroy(metadata) }
        _ = try unsafe withOffset(offset, of: 0) { (list) throws(LeibrixError) in
            try unsafe check(
                error: rd_kafka_send_offsets_to_transaction(handle, list, metadata, KafkaLimits.transactionMS))
        }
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
