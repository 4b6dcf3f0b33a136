// Logins, definitions and denials, as JSON lines in numbered files: 1.jsonl, 2.jsonl and so on. All processes of a
// server append to the newest file under its lock. Nothing is renamed, so they need no other agreement.
package import Base
package import Catalog
internal import Columnar
internal import Platform

package final class AuditLog: Sendable {
    private struct Queue {
        var lines: [String] = []
        var dropped = 0
        /// The logins of one minute.
        var logins: (minute: Int64, events: Set<AuditEvent>) = (0, [])
    }

    private static let filesMax = 16
    private static let queuedMax = 4_096
    private static let lockTriesMax = 1_000

    private let directory: String
    private let fileBytesMax: Int
    private let queue = Lock(Queue())
    private let writing = Lock(())
    private let writer = BlockingPool(name: "audit", threads: 1)

    package init(directory: String, fileBytesMax: Int = 2 << 20) throws(LeibrixError) {
        (self.directory, self.fileBytesMax) = (directory, fileBytesMax)
        try Files.createDirectory(directory)
    }

    /// Never blocks. Equal successful logins are recorded once a minute, since each HTTP request is one.
    package func record(_ event: AuditEvent) {
        let micros = Clock.system.wallMicros()
        let isFirst = queue.withLock { queue in
            if event.kind == .login {
                let minute = micros / 60_000_000
                if queue.logins.minute != minute || queue.logins.events.count >= Self.queuedMax {
                    queue.logins = (minute, [])
                }
                guard queue.logins.events.insert(event).inserted else { return false }
            }
            if queue.lines.count < Self.queuedMax {
                queue.lines.append(event.line(micros: micros))
            } else {
                queue.dropped += 1
            }
            return queue.lines.count == 1
        }
        if isFirst { writer.start { [self] in flush() } }
    }

    /// Writes what was recorded. Events that cannot be written go to the server's log. Blocks.
    package func flush() {
        let failure: (error: LeibrixError, lines: [String])? = writing.withLock { _ in
            var (lines, dropped) = queue.withLock { (exchange(&$0.lines, with: []), exchange(&$0.dropped, with: 0)) }
            if dropped > 0 {
                var overflow = AuditEvent(.overflow)
                overflow.error = "\(dropped) events were not recorded"
                lines.append(overflow.line(micros: Clock.system.wallMicros()))
            }
            do throws(LeibrixError) { if !lines.isEmpty { try append(Array(lines.joined().utf8)) } } catch {
                return (error, lines)
            }
            return nil
        }
        guard let failure else { return }
        for line in failure.lines {
            Log.warning("audit.unwritten", .text("line", line), .text("error", failure.error.message))
        }
    }

    private func path(_ number: Int) -> String { "\(directory)/\(number).jsonl" }

    private func numbers() throws(LeibrixError) -> [Int] {
        try Files.list(directory).compactMap {
            $0.name.hasSuffix(".jsonl") ? Int32($0.name.dropLast(6)).map(Int.init) : nil
        }.sorted()
    }

    private func append(_ lines: [UInt8]) throws(LeibrixError) {
        let existing = try numbers()
        var newest = existing.last ?? 1
        if Files.status(path(newest))?.size ?? 0 >= fileBytesMax { newest += 1 }
        // Another process may be first in both.
        if !existing.contains(newest) { _ = try? File(path(newest), .createNew) }
        for old in existing where old <= newest - Self.filesMax { try? Files.remove(path(old)) }
        let file = try File(path(newest), .write)
        var tries = 0
        while !file.tryLock() {
            tries += 1
            guard tries < Self.lockTriesMax else { throw LeibrixError(.io, "\(path(newest)) stays locked") }
            Pause.milliseconds(1)
        }
        let (size, newline) = (try file.size(), [UInt8(ascii: "\n")])
        // A crash may have left half a line.
        let last = try size > 0 ? file.read(1, at: size - 1) : newline
        let bytes = last == newline ? lines : newline + lines
        try unsafe file.write(bytes.span.bytes, at: size)
    }

    /// leibrix.audit, of one tenant or of all.
    package func table(tenant: String?) -> SystemTable {
        let columns = [DataType.Field("time", .timestampTZ)] + AuditEvent.names.map { DataType.Field($0, .varchar) }
        return SystemTable(schema: "leibrix", name: "audit", columns: columns) { [self] () throws(LeibrixError) in
            flush()
            var rows: [[Value]] = []
            for number in try numbers() {
                for line in ((try? Files.read(path(number))) ?? []).split(separator: UInt8(ascii: "\n")) {
                    guard let event = try? JSON.parse(String(decoding: line, as: UTF8.self)),
                        let micros = event["micros"]?.integer,
                        tenant == nil || event["tenant"]?.string == tenant
                    else { continue }
                    rows.append([.timestampTZ(micros)] + AuditEvent.names.map { .optional(event[$0]?.string) })
                }
            }
            return rows
        }
    }
}
