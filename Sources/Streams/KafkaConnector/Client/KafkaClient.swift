internal import Base
internal import CKafka
internal import Catalog
internal import Platform

/// A librdkafka handle for one topic. Used by one thread at a time; calls block, each within a timeout.
@safe
final class KafkaClient {
    /// What the library's threads use and report.
    private final class Callbacks: Sendable {
        let checkPlace: PlaceCheck?
        let denial = Lock<LeibrixError?>(nil)
        let lastLog = Lock<String?>(nil)

        init(_ checkPlace: PlaceCheck?) { self.checkPlace = checkPlace }

        /// Brokers name other brokers, so the tenant's hosts are checked for every connection.
        func allows(_ address: String) -> Bool {
            do throws(LeibrixError) { try checkPlace?(.server(address)) } catch {
                denial.withLock { $0 = error }
                return false
            }
            return true
        }
    }

    let handle: OpaquePointer
    let topic: OpaquePointer
    let topicName: String
    /// By partition. With the library's default queues, destroying the handle hangs once the topic is deleted.
    var queues: [Int32: OpaquePointer] = unsafe [:]
    /// Answers to offset commits.
    var replies: OpaquePointer?
    private let callbacks: Callbacks

    init(_ options: KafkaOptions, isProducer: Bool = false, _ properties: [String: String] = [:]) throws(LeibrixError) {
        let callbacks = Callbacks(options.checkPlace)
        let configuration = try unsafe Self.configuration(options.properties.merging(properties) { $1 })
        unsafe rd_kafka_conf_set_opaque(configuration, Unmanaged.passUnretained(callbacks).toOpaque())
        unsafe rd_kafka_conf_set_connect_cb(configuration) { descriptor, address, size, name, opaque in
            let callbacks = unsafe Unmanaged<Callbacks>.fromOpaque(opaque!).takeUnretainedValue()
            return unsafe lbx_kafka_dial(descriptor, address, size, callbacks.allows(String(cString: name!)) ? 1 : 0)
        }
        unsafe rd_kafka_conf_set_log_cb(configuration) { handle, level, _, text in
            guard level <= 3, let handle = unsafe handle, let opaque = unsafe rd_kafka_opaque(handle) else { return }
            let line = unsafe String(cString: text!)
            unsafe Unmanaged<Callbacks>.fromOpaque(opaque).takeUnretainedValue().lastLog.withLock { $0 = line }
        }
        var reason = [CChar](repeating: 0, count: 512)
        guard
            let made = unsafe rd_kafka_new(
                isProducer ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER, configuration, &reason, 512)
        else {
            unsafe rd_kafka_conf_destroy(configuration)
            throw Self.misconfigured(reason)
        }
        guard let topic = unsafe rd_kafka_topic_new(made, options.topic, nil) else {
            withExtendedLifetime(callbacks) { unsafe rd_kafka_destroy(made) }
            throw LeibrixError(.streamConfiguration, "\"\(options.topic.prefix(80))\" is not a valid topic name")
        }
        unsafe handle = made
        unsafe self.topic = topic
        (topicName, self.callbacks) = (options.topic, callbacks)
    }

    deinit {
        stopAll()
        if let replies = unsafe replies { unsafe rd_kafka_queue_destroy(replies) }
        unsafe rd_kafka_topic_destroy(topic)
        unsafe rd_kafka_destroy_flags(handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE)
    }

    static func validate(_ properties: [String: String]) throws(LeibrixError) {
        unsafe rd_kafka_conf_destroy(try configuration(properties))
    }

    private static func configuration(_ properties: [String: String]) throws(LeibrixError) -> OpaquePointer {
        let configuration: OpaquePointer = unsafe rd_kafka_conf_new()
        var reason = [CChar](repeating: 0, count: 512)
        for (name, value) in properties
        where unsafe rd_kafka_conf_set(configuration, name, value, &reason, 512) != RD_KAFKA_CONF_OK {
            unsafe rd_kafka_conf_destroy(configuration)
            throw misconfigured(reason)
        }
        return unsafe configuration
    }

    private static func misconfigured(_ reason: [CChar]) -> LeibrixError {
        let text = String(decoding: reason.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        return LeibrixError(.streamConfiguration, "Kafka: \(text)", hint: "Check the connector's options.")
    }

    func check(_ code: rd_kafka_resp_err_t) throws(LeibrixError) {
        if code != RD_KAFKA_RESP_ERR_NO_ERROR { throw unavailable(unsafe String(cString: rd_kafka_err2str(code))) }
    }

    func unavailable(_ reason: String) -> LeibrixError {
        if let denial = callbacks.denial.withLock({ $0 }) { return denial }
        let cause = callbacks.lastLog.withLock { $0 }.map { " (\($0))" } ?? ""
        return LeibrixError(
            .sourceUnavailable, "Kafka topic \"\(topicName)\": \(reason)\(cause)",
            hint: "Check the brokers and the credentials.")
    }

    /// nil where the topic does not exist.
    func partitionCount() throws(LeibrixError) -> Int32? { try partitions()?.count }

    /// The same, with the partitions that have no leader now.
    func partitions() throws(LeibrixError) -> (count: Int32, leaderless: Set<Int32>)? {
        // Events pile up unless they are served.
        unsafe rd_kafka_poll(handle, 0)
        var metadata: UnsafePointer<rd_kafka_metadata_t>?
        try check(unsafe rd_kafka_metadata(handle, 0, topic, &metadata, KafkaLimits.requestMS))
        defer { unsafe rd_kafka_metadata_destroy(metadata) }
        guard let found = unsafe metadata?.pointee, unsafe found.topic_cnt > 0 else { return nil }
        let (code, count) = unsafe (found.topics[0].err, found.topics[0].partition_cnt)
        if code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART { return nil }
        try check(code)
        guard (0...KafkaLimits.partitionsMax).contains(Int(count)) else {
            throw LeibrixError(
                .limitExceeded, "topic \"\(topicName)\" has over \(KafkaLimits.partitionsMax) partitions")
        }
        var leaderless: Set<Int32> = []
        for index in 0..<Int(count) {
            let (id, leader) = unsafe (found.topics[0].partitions[index].id, found.topics[0].partitions[index].leader)
            if leader < 0 { leaderless.insert(id) }
        }
        return (count, leaderless)
    }

    var missingTopic: LeibrixError {
        LeibrixError(.sourceUnavailable, "Kafka topic \"\(topicName)\" does not exist", hint: "Create it first.")
    }

    /// Calls `body` with a list of one partition and offset, and returns the offset that it leaves there.
    func withOffset(
        _ offset: Int64, of partition: Int32,
        _ body: (UnsafeMutablePointer<rd_kafka_topic_partition_list_t>) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> Int64 {
        let list = unsafe rd_kafka_topic_partition_list_new(1)!
        defer { unsafe rd_kafka_topic_partition_list_destroy(list) }
        unsafe rd_kafka_topic_partition_list_add(list, topicName, partition).pointee.offset = offset
        try unsafe body(list)
        try check(unsafe list.pointee.elems[0].err)
        return unsafe list.pointee.elems[0].offset
    }
}
