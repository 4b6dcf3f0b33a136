// Reads the rows that a table has, then those of each later commit. A version's files never change and are read in
// the order of their paths, so a file number and a count of its rows are an exact position.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit

final class LakeSource: SourceConnector {
    private enum Start: String, CaseIterable { case earliest, latest }
    private enum OnChange: String, CaseIterable { case fail, skip }

    private struct Position {
        var identity: String
        var version: Int64
        /// Whether the files are all those of `version`, or those that the commit after it adds.
        var isSnapshot: Bool
        var file = 0
        var row = 0
    }

    static let options = ["start", "on_change"]

    let schema: [DataType.Field]
    private let table: any LakeTable
    private let start: Start
    private let onChange: OnChange
    private var at: Position?
    private var work: (version: Int64, files: [LakeFile])?
    private var result: QueryResult?
    private var unread: Batch?

    init(_ table: any LakeTable, _ spec: ConnectorSpec, _ options: inout OptionReader) throws(LeibrixError) {
        try BatchBuilder.checkRead(spec.columns)
        (self.table, schema) = (table, spec.columns)
        start = try options.choice("start", default: .earliest)
        onChange = try options.choice("on_change", default: .fail)
    }

    func open() throws(LeibrixError) { try table.requireExisting() }

    func close() {
        result = nil
        (at, work, unread) = (nil, nil, nil)
        table.storage.close()
    }

    func position() -> String {
        at.map { "\($0.version) \($0.isSnapshot ? 1 : 0) \($0.file) \($0.row) \($0.identity)" } ?? ""
    }

    func restore(_ position: String) throws(LeibrixError) {
        let words = position.split(separator: " ", maxSplits: 4, omittingEmptySubsequences: false)
        let numbers = words.prefix(4).compactMap { Int($0) }
        guard words.count == 5, numbers.count == 4 else {
            throw LeibrixError(.streamCheckpointCorrupt, "a lake source's position cannot be read", detail: position)
        }
        at = Position(
            identity: String(words[4]), version: Int64(numbers[0]), isSnapshot: numbers[1] == 1, file: numbers[2],
            row: numbers[3])
    }

    func poll(_ rowsMax: Int) throws(LeibrixError) -> SourcePoll {
        guard var position = at else {
            at = Position(identity: table.identity, version: table.version, isSnapshot: start == .earliest)
            return .rows(SourceRows(nil))
        }
        defer { at = position }
        if work == nil { work = try plan(position) }
        guard let (version, files) = work else { return .idle }
        while position.file < files.count {
            if result == nil {
                result = try LakeFileScan(files[position.file], of: table).rows(schema, from: position.row)
            }
            if unread == nil { unread = try result?.next() }
            if let batch = unread.take() {
                let count = min(rowsMax, batch.rowCount)
                if count < batch.rowCount { unread = batch.slice(count..<batch.rowCount) }
                position.row += count
                return .rows(SourceRows(batch.slice(0..<count), notice: table.readNotice))
            }
            result = nil
            (position.file, position.row) = (position.file + 1, 0)
        }
        (position, work) = (Position(identity: position.identity, version: version, isSnapshot: false), nil)
        return .rows(SourceRows(nil))
    }

    private func plan(_ position: Position) throws(LeibrixError) -> (Int64, [LakeFile])? {
        if position.version == table.version { try table.requireExisting() }
        guard table.identity == position.identity else { throw table.unreadable("it was replaced by another table") }
        if !position.isSnapshot, position.version == table.version { return nil }
        let (version, files) =
            position.isSnapshot
            ? (position.version, try table.files(at: position.version)) : try table.commit(after: position.version)
        guard files != nil || onChange == .skip else {
            throw LeibrixError(
                .streamSourceFailed, "version \(version) of \(table.location) deletes or updates rows",
                hint: "ALTER SOURCE … SET (on_change = 'skip') passes over such commits.")
        }
        return (version, (files ?? []).sorted { $0.path < $1.path })
    }
}
