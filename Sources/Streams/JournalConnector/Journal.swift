// An example of a custom connector, written against the public API alone. The server does not include it.
//
// A journal is a folder with one file for each commit of a sink, named SEQUENCE.EPOCH.IDENTITY. The file is a JSON
// array of rows. It appears by one rename, so its rows and its epoch are committed together.
public import Base
public import Catalog
public import Columnar
public import Connectors
internal import Platform

public struct Journal: Sendable {
    struct Commit {
        let sequence: Int
        let epoch: Int64
        let identity: String

        var name: String { "\(sequence).\(epoch).\(identity)" }
    }

    /// To register the connectors with.
    public static let options = ["path"]

    let folder: String
    let columns: [DataType.Field]

    /// Throws `streamConnector` for a column that is not BOOLEAN, BIGINT or VARCHAR.
    public init(folder: String, columns: [DataType.Field]) throws(LeibrixError) {
        for column in columns where ![.boolean, .bigInt, .varchar].contains(column.type) {
            throw LeibrixError(
                .streamConnector, "a journal cannot hold column \"\(column.name)\" of type \(column.type)",
                hint: "Cast it to BOOLEAN, BIGINT or VARCHAR.")
        }
        (self.folder, self.columns) = (folder, columns)
    }

    /// The journal that a CREATE SOURCE or CREATE SINK names.
    public init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader) throws(LeibrixError)
    {
        guard let folder = try options.text("path") else {
            throw LeibrixError(.streamConnector, "a journal needs a path", hint: "Write JOURNAL (path = '/a/folder').")
        }
        guard !context.hasChanges else {
            throw LeibrixError(.streamConnector, "a journal cannot take rows back", hint: "Read a stream that appends.")
        }
        try self.init(folder: folder, columns: spec.columns)
    }

    /// All committed rows, in order.
    public func rows() throws(LeibrixError) -> [[Value]] {
        var all: [[Value]] = []
        for commit in try commits() { all += try rows(of: commit) }
        return all
    }

    /// Oldest first.
    func commits() throws(LeibrixError) -> [Commit] {
        guard Files.exists(folder) else { return [] }
        let found = try Files.list(folder).compactMap { entry -> Commit? in
            let parts = entry.name.split(separator: ".", maxSplits: 2)
            guard parts.count == 3, let sequence = Int(parts[0]), let epoch = Int64(parts[1]) else { return nil }
            return Commit(sequence: sequence, epoch: epoch, identity: String(parts[2]))
        }
        return found.sorted { $0.sequence < $1.sequence }
    }

    func rows(of commit: Commit) throws(LeibrixError) -> [[Value]] {
        let path = "\(folder)/\(commit.name)"
        var rows: [[Value]] = []
        for row in try JSON.parse(utf8: try Files.read(path)).array ?? [] {
            let values = zip(row.array ?? [], columns).compactMap { Self.value($0, as: $1.type) }
            guard values.count == columns.count, row.array?.count == columns.count else {
                throw LeibrixError(
                    .streamSchema, "\(path) has a row of other columns", hint: "Declare the columns that its sink has.")
            }
            rows.append(values)
        }
        return rows
    }

    private static func value(_ json: JSON, as type: DataType) -> Value? {
        switch json {
        case .null: .null
        case .bool(let flag) where type == .boolean: .boolean(flag)
        case .integer(let number) where type == .bigInt: .integer(number)
        case .string(let text) where type == .varchar: .string(text)
        default: nil
        }
    }

    static func json(_ value: Value) -> JSON {
        switch value {
        case .boolean(let flag): .bool(flag)
        case .integer(let number): .integer(number)
        case .string(let text): .string(text)
        default: .null
        }
    }
}
