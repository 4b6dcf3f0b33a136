internal import Base
internal import Catalog
internal import Columnar
package import Connectors

package enum KafkaConnector {
    /// Adds KAFKA as a source and as a sink.
    package static func add(to registry: ConnectorRegistry) {
        var defaults = RunnerSettings()
        (defaults.batchRows, defaults.pollMS) = (KafkaLimits.batchRows, 20)
        registry.addSource(
            "kafka", options: KafkaOptions.names + KafkaSource.options, defaults: defaults,
            infer: KafkaInference.columns, KafkaSource.init)
        registry.addTransactionalSink("kafka", options: KafkaOptions.names + KafkaSink.options, KafkaSink.init)
    }
}

enum KafkaLimits {
    static let batchRows = 16_384
    /// Records decoded ahead for one partition.
    static let partitionRows = 1_024
    static let partitionsMax = 4_096
    /// Fetched and not yet decoded, over all partitions; and produced and not yet acknowledged.
    static let bufferBytes = (4 << 20)...(64 << 20)
    /// A task that has found nothing for so long stops fetching, and asks for its partitions' ends at this interval.
    static let quietNanos: UInt64 = 500_000_000
    static let wakeCheckNanos: UInt64 = 200_000_000
    /// The rows that replace a topic's, and its other keys.
    static let replacementBytesMax = 256 << 20
    static let requestMS: Int32 = 5_000
    static let transactionMS: Int32 = 20_000
    /// The longest time between two looks for new partitions.
    static let discoveryNanos: UInt64 = 2_000_000_000
    /// How long brokers may disagree about a topic before it counts as deleted: librdkafka's own allowance.
    static let topicTimeoutMS = 30_000
    /// Between two reports of offsets to a consumer group.
    static let reportNanos: UInt64 = 1_000_000_000
    /// Schemas that one schema refers to, directly or not.
    static let referencesMax = 100
    static let sampleRecords = 1_000
    static let cachedSchemasMax = 1_024
}
