package import Archive
package import Base
internal import HTTPClient
internal import ObjectStore
internal import Platform

/// `archive.*` and `follow`.
package struct ArchiveSettings: Sendable {
    package var url: String?
    package var follow: String?
    package var endpoint: String?
    var region: String?
    var credentialsFile: String?
    var usesCredentialChain = false
    /// The setting `extensions`, for the chain.
    package var extensions: String?
    /// In a tenant's process: the server's keys. No setting.
    package var serverRole: ArchiveRole.Keys?
    package var options = ArchiveOptions()
    package var lagMaxMS = 60_000
    var outageWaitMS = 300_000
    /// Has the process stop, and start again with the same flags. Only `serve` can, so only it may follow. No setting.
    package var restart: (@Sendable () -> Void)?
    /// What the process made of all this: the server's `Archiving`, which it reads as `running`. No setting.
    package var runningArchive: (any AnyObject & Sendable)?

    package func validate(_ configuration: Configuration) throws(LeibrixError) {
        func require(_ holds: Bool, _ message: String, _ hint: String) throws(LeibrixError) {
            if !holds { throw LeibrixError(.configuration, message, hint: hint) }
        }
        try require(
            (10...3_600_000).contains(options.intervalMS), "archive.interval is out of range", "Give 10ms to 1h.")
        try require(
            (1_000...36_500 * 86_400_000).contains(options.retainMS), "archive.retain is out of range",
            "Give 1s to 36500d.")
        try require(options.backlogBytes >= 1_000_000, "archive.backlog is too small", "Give 1MB or more.")
        if let url { try check(url, "archive.url") }
        guard let follow else { return }
        try check(follow, "follow")
        try require(configuration.cluster.store.isEmpty, "follow is for a single server", "Run leibrix serve --follow.")
        try require(
            url == nil || url == follow, "archive.url differs from follow",
            "Leave archive.url out: once promoted, a follower uploads to the archive that it followed.")
        try require(
            configuration.integrations.checkpoints.url == nil, "a follower cannot have checkpoint.url",
            "Leave it out: the archive has everything.")
        try require(
            lagMaxMS > 5 * options.intervalMS, "archive.max_lag is too short for archive.interval",
            "An idle primary gives a sign of life every five intervals: allow more than that.")
    }

    private func check(_ url: String, _ subject: String) throws(LeibrixError) {
        if url.hasPrefix("file:///") { return }
        let path = url.hasPrefix("s3://") ? String(url.dropFirst(5)) : ""
        guard path.parts(between: "/").count > 1, PercentEncoding.encoded(path, keeping: "/") == path else {
            throw LeibrixError(
                .configuration, "\(subject) is malformed",
                hint: "Write s3://bucket/folder, with letters, digits and -._ only, or file:///folder.")
        }
        guard credentialsFile != nil || usesCredentialChain else {
            throw LeibrixError(
                .configuration, "archive.credentials_file is not set",
                hint: "It holds KEY:SECRET. With a role, set archive.credential_chain instead.")
        }
        guard credentialsFile == nil || !usesCredentialChain else {
            throw LeibrixError(
                .configuration, "archive.credentials_file and archive.credential_chain exclude each other",
                hint: "Leave one out.")
        }
    }

    /// With `outlastsOutage`, requests wait for the store: for restores and promotions, which nothing tries again.
    package func bucket(at url: String, outlastsOutage: Bool = false) throws(LeibrixError) -> any Bucket {
        try check(url, url)
        let path = url.parts(between: "/").dropFirst().joined(separator: "/")
        if url.hasPrefix("file:") { return FolderBucket(root: "/" + path) }
        let role = usesCredentialChain ? serverRole ?? ArchiveRole.own(extensions: extensions) : nil
        let (endpoint, region, file) = (endpoint, region, credentialsFile ?? "")
        let (connections, waitMS) = (HTTPConnections(), outlastsOutage ? outageWaitMS : 0)
        let client: @Sendable () throws(LeibrixError) -> S3Client = { () throws(LeibrixError) in
            var client = try S3Client.make(
                "archive", endpoint: endpoint, region: region, credentialsFile: file, role: role)
            (client.connections, client.outageWaitMS) = (connections, waitMS)
            return client
        }
        // A role that cannot be had just now is an outage like the store's own.
        if role == nil { _ = try client() }
        return S3Bucket("s3://" + path, client: client)
    }
}
