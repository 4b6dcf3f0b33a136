// The services that a server works with: an identity provider and an OpenTelemetry collector.
internal import HTTPClient
public import TokenAuth
internal import Tracing

/// `mysql`, `jwt.*`, `embed.*`, `checkpoint.*` and `otel.*`.
public struct IntegrationSettings: Sendable {
    public var mysql: ListenAddress?
    public var tokens = TokenSettings()
    public var pageTokens = PageTokenSettings()
    public var checkpoints = CheckpointSettings()
    package var archive = ArchiveSettings()
    package var jdbc = JDBCSettings()
    /// Base URL of an OTLP/HTTP receiver; nil turns tracing off.
    public var traceEndpoint: String?
    public var traceSampleRatio = 0.0
    /// Origins whose pages may frame a saved Explore page.
    public var embedOrigins: [String] = []

    package func startTracing(role: String, instance: String?) {
        guard let base = traceEndpoint else { return }
        let url = base.hasSuffix("/v1/traces") ? base : base + (base.hasSuffix("/") ? "v1/traces" : "/v1/traces")
        var resource = ["service.name": "leibrix-\(role)", "service.version": Version.current]
        resource["service.instance.id"] = instance
        if let endpoint = HTTPEndpoint(url) {
            SpanExporter.start(endpoint, resource: resource, sampleRatio: traceSampleRatio)
        }
    }

    /// Sends the last spans before the process ends. Blocks.
    package static func flushTraces() { SpanExporter.shared?.flush() }
}

extension SettingKind where Value == String? {
    static var url: SettingKind {
        SettingKind(
            placeholder: "URL", expected: "Give a URL that begins with http:// or https://.",
            parse: { HTTPEndpoint($0) == nil ? nil : .some($0) }, show: { $0 ?? "" })
    }
}

extension SettingKind where Value == Double {
    static var ratio: SettingKind {
        SettingKind(
            placeholder: "RATIO", expected: "Give a number from 0 to 1.",
            parse: { Double($0).flatMap { (0...1).contains($0) ? $0 : nil } }, show: { String($0) })
    }
}
