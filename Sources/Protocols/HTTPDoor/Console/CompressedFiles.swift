internal import Base
internal import Platform
internal import Reactor

/// The console's files in each coding. Compressing its script would hold an event loop for longer than a tile takes.
final class CompressedFiles: Sendable {
    private let pool: BlockingPool
    /// By coding and path. The paths are those of files that exist.
    private let known: Lock<[String: (content: [UInt8], compressed: [UInt8])]> = Lock([:])

    init(pool: BlockingPool) { self.pool = pool }

    /// The content is compared, since an upgrade or a build may have replaced the file.
    func compressed(_ content: [UInt8], at path: String, _ coding: ContentCoding) async throws(LeibrixError) -> [UInt8]
    {
        try await pool.run { [self] () throws(LeibrixError) in
            let key: String = coding.rawValue + path
            if let kept = known.withLock({ $0[key] }), kept.content == content { return kept.compressed }
            let compressed: [UInt8] = try coding.compress(content)
            known.withLock { $0[key] = (content, compressed) }
            return compressed
        }
    }
}
