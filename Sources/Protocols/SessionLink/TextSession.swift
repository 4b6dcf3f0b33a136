package import Base
package import Doorway
package import Reactor

/// A result column with PostgreSQL's type number and modifier.
package struct ColumnDescription: Sendable, Equatable {
    package let name: String
    package let oid: UInt32
    package let modifier: Int32

    package init(name: String, oid: UInt32, modifier: Int32 = -1) {
        (self.name, self.oid, self.modifier) = (name, oid, modifier)
    }
}

/// A session that gives rows as DataRow messages in text format. One task uses it at a time, on its client's loop.
package protocol TextSession: AnyObject {
    var key: CancelKey { get }
    /// The rows that `fetch` has made ready are at its front. The caller consumes them.
    var rows: ByteBuffer { get }
    /// How long the caller may leave the session idle. 0: no limit, or the session enforces its own.
    var idleTimeoutMS: Int { get }
    /// Those of the statements since the caller last emptied it.
    var warnings: [LeibrixError] { get set }
    /// Plans one statement and runs nothing.
    func columns(of sql: String) async throws(LeibrixError) -> [ColumnDescription]
    /// Starts one statement. Call `fetch` until it returns false or throws.
    func start(_ sql: String) async throws(LeibrixError) -> [ColumnDescription]
    func fetch() async throws(LeibrixError) -> Bool
    /// `body` is called, on any thread, when the server ends the session.
    func whenTerminated(_ body: @escaping @Sendable () -> Void)
    func close() async
}

extension TextSession {
    /// Keeps no more than MySQL does by default.
    func note(warnings more: [LeibrixError]) { warnings += more.prefix(max(64 - warnings.count, 0)) }

    /// All rows of one statement, for small results.
    @discardableResult
    package func query(_ sql: String) async throws(LeibrixError) -> [[String?]] {
        _ = try await start(sql)
        var found: [[String?]] = []
        while try await fetch() {
            while let length = rows.dataRowLength {
                found.append(rows.dataRowTexts)
                rows.consume(length)
            }
        }
        return found
    }
}

extension ByteBuffer {
    /// The length of the backend message at the front, if all of it is there.
    var messageLength: Int? {
        guard count >= 5 else { return nil }
        let length = Int(integer(at: 1, as: UInt32.self)) + 1
        return count >= length ? length : nil
    }

    /// The length of the DataRow message at the front, if there is a whole one.
    package var dataRowLength: Int? { !isEmpty && self[0] == UInt8(ascii: "D") ? messageLength : nil }

    package var dataRowTexts: [String?] {
        var offset = 7
        return (0..<integer(at: 5, as: UInt16.self)).map { _ in
            let length = Int(integer(at: offset, as: Int32.self))
            defer { offset += 4 + max(0, length) }
            return length < 0 ? nil : String(decoding: bytes(at: offset + 4, count: length), as: UTF8.self)
        }
    }
}
