internal import Base
internal import Platform
internal import RPCDoor

/// The thread and the quotas for results that do not fit in memory.
final class ResultFiles: Sendable {
    fileprivate let pool: BlockingPool = BlockingPool(name: "flight-results", threads: 1)
    private let bytesByUser: Lock<[String: Int]> = Lock([:])
    fileprivate let folder: String

    init(folder: String) { self.folder = folder }

    /// A negative count gives bytes back.
    fileprivate func reserve(_ bytes: Int, for user: String) -> Bool {
        bytesByUser.withLock { used in
            let sum: Int = used[user, default: 0] + bytes
            guard sum <= FlightLimits.storedFileBytesMax else { return false }
            used[user] = sum == 0 ? nil : sum
            return true
        }
    }
}

/// The Arrow messages of a statement that has already run, until their DoGet. Used on its session's loop.
final class StoredResult {
    /// A file without a name, so that nothing stays behind after a crash.
    private final class Overflow: Sendable {
        let file: File

        init(in folder: String) throws(LeibrixError) {
            let name: String = "/leibrix-result-" + String(Random.integer(UInt64.self), radix: 16)
            file = try File(folder + name, .createNew)
            try Files.remove(file.path)
        }
    }

    let handle: String = randomHandle()
    private let files: ResultFiles
    private let user: String
    /// The first messages. The others are at `ranges` of the file.
    private var messages: [[UInt8]]
    private var memoryBytes: Int
    private var overflow: Overflow?
    private var ranges: [Range<Int>] = []

    init(schema: [UInt8], user: String, _ files: ResultFiles) {
        (messages, memoryBytes, self.user, self.files) = ([schema], schema.count, user, files)
    }

    deinit { _ = files.reserve(-fileBytes, for: user) }

    private var fileBytes: Int { ranges.last?.upperBound ?? 0 }

    func append(_ message: [UInt8], in session: FlightSession) async throws(LeibrixError) {
        let kept: Int = session.results.reduce(memoryBytes) { $0 + $1.memoryBytes }
        if ranges.isEmpty, kept + message.count <= FlightLimits.storedMemoryBytesMax {
            memoryBytes += message.count
            return messages.append(message)
        }
        while !files.reserve(message.count, for: user) {
            guard let oldest = session.results.firstIndex(where: { $0.fileBytes > 0 }) else {
                throw LeibrixError(
                    .limitExceeded,
                    "unread rows of statements with effects would exceed \(FlightLimits.storedFileBytesMax) bytes",
                    hint: "Return fewer rows, or declare the functions that change nothing as STABLE.")
            }
            session.results.remove(at: oldest)
        }
        let offset: Int = fileBytes
        ranges.append(offset..<offset + message.count)
        overflow = try await files.pool.run { [overflow, files] () throws(LeibrixError) -> Overflow in
            let target: Overflow = if let overflow { overflow } else { try Overflow(in: files.folder) }
            try unsafe target.file.write(message.span.bytes, at: offset)
            return target
        }
    }

    func send(to stream: RPCStream) async throws(LeibrixError) {
        for message in messages { try await stream.send(arrow: message) }
        guard let overflow else { return }
        for range in ranges {
            let message: [UInt8] = try await files.pool.run { () throws(LeibrixError) in
                try overflow.file.read(range.count, at: range.lowerBound)
            }
            try await stream.send(arrow: message)
        }
    }
}
