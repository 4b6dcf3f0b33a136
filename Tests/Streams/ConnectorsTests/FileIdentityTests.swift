internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import Testing

@testable internal import Connectors

/// Files are followed by identity and content: each record comes once, whatever is done to their names.
@Suite final class FileIdentityTests {
    private let root: String
    private let nanos = Nanos()
    private var source: FileSource?
    private var position = "[]"
    private var bad: [String] = []
    private var log: String { root + "/app.log" }

    private final class Nanos: Sendable { let value = Lock<UInt64>(0) }

    init() throws { root = try folder("identity") }
    deinit { try? Files.removeTree(root) }

    /// Starts from the position of the last rows.
    private func start(_ path: String, _ format: RecordFormat = .csv(.init())) throws {
        var settings = FileSource.Settings(path: path, format: format, isFollowing: true, batchRows: 2)
        settings.clock = Clock(monotonicNanos: { [nanos] in nanos.value.withLock { $0 } }, wallMicros: { 0 })
        source = try FileSource(settings, schema: Array(fields.prefix(2)), readers: [:])
        try source?.restore(position)
    }

    /// The keys that have come since the last call.
    private func keys(afterSeconds seconds: UInt64 = 0) throws -> [Int64] {
        nanos.value.withLock { $0 += seconds * 1_000_000_000 }
        var keys: [Int64] = []
        while let source, case .rows(let rows) = try source.poll(2) {
            position = source.position()
            bad += rows.bad.map { String(decoding: $0.raw, as: UTF8.self) }
            if let batch = rows.batch { keys += (0..<batch.rowCount).map { batch.columns[0].load($0, as: Int64.self) } }
        }
        return keys
    }

    private func overwrite(_ path: String, _ text: String) throws {
        _ = try File(path, .create)
        try append(path, text)
    }

    @Test func aLastLineComesAfterTheQuietTime() throws {
        try append(log, "k,v\n1,10\n2,20")
        try start(log)
        #expect(try keys() == [1])
        #expect(try keys(afterSeconds: 4) == [])
        #expect(try keys(afterSeconds: 1) == [2])
        try start(log)
        try append(log, "\n3,3")
        #expect(try keys() + keys(afterSeconds: 5) == [3])
        try append(log, "0\n4")
        #expect(try keys() + keys(afterSeconds: 5) == [])
        try append(log, ",40\n")
        #expect(try keys() == [4])
        #expect(bad == ["0"])
    }

    @Test func unfinishedJSONWaits() throws {
        try append(log, #"{"k":1,"#)
        try start(log, .json)
        #expect(try keys() + keys(afterSeconds: 60) == [])
        try append(log, #""v":2}"#)
        #expect(try keys() + keys(afterSeconds: 5) == [1])
        #expect(bad == [])
    }

    @Test(arguments: [false, true]) func aReplacedFileIsNew(inPlace: Bool) throws {
        try start(log)
        let versions: [(String, [Int64])] = [
            ("1,10\n2,20\n", [1, 2]), ("301,30\n402,40\n503,50\n", [301, 402, 503]), ("6,6\n", [6]),
            ("6,6\n7,7\n8,8", [7]), ("9,9\n", [8, 9]),
        ]
        for (rows, wanted) in versions {
            let text = "k,v\n" + rows
            if inPlace { try overwrite(log, text) } else { try Files.replace(log, with: Array(text.utf8)) }
            #expect(try keys() == wanted)
        }
        #expect(bad == [])
    }

    @Test(arguments: ["/app.log", "/", "/*.log"], ["rename", "copy", "rename, restart", "copy, restart"])
    func rotationLosesAndRepeatsNothing(path: String, how: String) throws {
        try append(log, "k,v\n1,1\n")
        try start(root + path)
        #expect(try keys() == [1])
        for key: Int64 in [2, 5] {
            try append(log, "\(key),0\n\(key + 1),0")
            if key > 2 { try Files.move(log + ".1", to: log + ".2") }
            if how.hasPrefix("copy") { try append(log + ".1", text(log)) } else { try Files.move(log, to: log + ".1") }
            try overwrite(log, "k,v\n\(key + 2),0\n")
            if how.hasSuffix("restart") { try start(root + path) }
            #expect(try keys() == [key, key + 1, key + 2])
        }
        #expect(try keys(afterSeconds: 60) + keys() == [])
        #expect(bad == [])
    }

    @Test func aWriterMayGoOnWithTheRotatedFile() throws {
        try append(log, "k,v\n1,1\n")
        try start(log)
        #expect(try keys() == [1])
        try Files.move(log, to: root + "/old")
        #expect(try keys() == [])
        try append(root + "/old", "2,2\n")
        try append(log, "k,v\n1,1\n")
        #expect(try keys() == [2, 1])
    }

    @Test func aPositionWithoutIdentityGetsOne() throws {
        try append(log, "k,v\n1,1\n")
        position = "[[\"\(log)\",8,0,false,false]]"
        try start(log)
        #expect(try keys() == [])
        try overwrite(log, "k,v\n22,2\n33,3\n")
        try start(log)
        #expect(try keys() == [22, 33])
    }

    @Test func aFileMayBeOneArray() throws {
        let first = "[\n {\"k\": 1,\n  \"v\": 1, \"x\": \"\\\"}]\"},\n 7, {\"k\": 2}, {\"k\": 3}"
        try append(log, first + "\n]\n")
        try start(log, .json)
        #expect(try keys() + keys(afterSeconds: 5) == [1, 2, 3])
        try overwrite(log, first + ",\n {\"k\": 4}]")
        try start(log, .json)
        #expect(try keys() == [4])
        #expect(bad == ["7"])
    }
}
