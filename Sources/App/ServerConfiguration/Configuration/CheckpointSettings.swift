package import Base
internal import Catalog
internal import Columnar
internal import HTTPClient
package import ObjectStore
internal import Platform
internal import ProcessLink

/// `checkpoint.*`: the object store that a single server copies its checkpoints to.
public struct CheckpointSettings: Sendable, Hashable {
    /// s3://bucket/folder; nil turns it off.
    public var url: String?
    public var endpoint: String?
    public var region: String?
    public var credentialsFile: String?
    public var intervalMS = 60_000

    package init() {}

    /// `credentialsFile` holds KEY:SECRET or KEY:SECRET:SESSION_TOKEN. Leave `endpoint` out for Amazon S3.
    public init(
        url: String, endpoint: String? = nil, region: String? = nil, credentialsFile: String,
        interval: Duration = .seconds(60)
    ) {
        (self.url, self.endpoint, self.region, self.credentialsFile) = (url, endpoint, region, credentialsFile)
        intervalMS = interval.clampedMilliseconds
    }

    package func validate(isInCluster: Bool) throws(LeibrixError) {
        if self == CheckpointSettings() { return }
        func require(_ holds: Bool, _ message: String, _ hint: String) throws(LeibrixError) {
            if !holds { throw LeibrixError(.configuration, message, hint: hint) }
        }
        let path = url?.hasPrefix("s3://") == true ? String(url?.dropFirst(5) ?? "") : ""
        try require(
            path.parts(between: "/").count > 1 && PercentEncoding.encoded(path, keeping: "/") == path,
            "checkpoint.url is missing or malformed", "Write s3://bucket/folder, with letters, digits and -._ only.")
        try require(credentialsFile != nil, "checkpoint.credentials_file is not set", "It holds KEY:SECRET.")
        try require(
            (1_000...86_400_000).contains(intervalMS), "checkpoint.interval is out of range", "Give 1s to 24h.")
        try require(!isInCluster, "checkpoint.url is for a single server", "A cluster has standbys, and archive.url.")
    }

    /// Reads the credentials each time, so that they can be rotated.
    package func makeArchive() throws(LeibrixError) -> FolderArchive {
        let client = try S3Client.make(
            "checkpoint", endpoint: endpoint, region: region, credentialsFile: credentialsFile ?? "")
        return FolderArchive(
            client, location: "s3://" + (url ?? "").parts(between: "/").dropFirst().joined(separator: "/"))
    }
}

extension S3Client {
    /// `group` is what the names of the three settings begin with. A `role` takes the file's place.
    package static func make(
        _ group: String, endpoint: String?, region: String?, credentialsFile: String, role: ArchiveRole.Keys? = nil
    ) throws(LeibrixError) -> S3Client {
        let text = role != nil ? "" : String(decoding: try Files.read(credentialsFile), as: UTF8.self)
        let words = text.filter { !$0.isWhitespace }.parts(between: ":")
        var values =
            try role?()
            ?? Dictionary(uniqueKeysWithValues: zip(["key", "secret", "session_token"], words))
        (values["endpoint"], values["region"]) = (endpoint, region ?? values["region"])
        var options = try OptionReader(
            values.map { SpecOption($0, .string($1)) }, subject: group, code: .configuration)
        guard role != nil || (2...3).contains(words.count), var client = try S3Client(&options) else {
            throw LeibrixError(
                .configuration, "\(group).credentials_file is malformed",
                hint: "Write KEY:SECRET or KEY:SECRET:SESSION_TOKEN.")
        }
        // A proxy would take a loopback address for its own machine.
        let host = endpoint.flatMap { try? HTTPService(Place.isURL($0) ? $0 : "http://" + $0) }?.host ?? ""
        let isLocal = ["localhost", "127.0.0.1", "::1"].contains(host)
        client.environment = HTTPEnvironment((isLocal ? ["no_proxy=*"] : []) + ChildProcess.environment)
        return client
    }
}

extension Duration {
    /// From 0 to some thirty years.
    package var clampedMilliseconds: Int { Int(min(max(self / .milliseconds(1), 0), 1e12)) }
}
