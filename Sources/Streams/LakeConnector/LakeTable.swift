internal import Base
internal import Columnar
internal import IcebergWriter
internal import LakeFormats

/// What sources and sinks need of a table format. Properties are as of the last `refresh`.
protocol LakeTable: AnyObject {
    var storage: LakeStorage { get }
    var location: String { get }
    /// Differs once the table is dropped and created again.
    var identity: String { get }
    /// A Delta version, or an Iceberg snapshot id.
    var version: Int64 { get }
    var columns: [LakeColumn] { get }
    /// Why plain Parquet files must not be appended.
    var writeObstacle: String? { get }
    /// What a source cannot be sure of.
    var readNotice: String? { get }
    /// Whether the table's properties ask for compaction and expiry, as those of a table that a sink created do.
    var isMaintained: Bool { get }

    /// false where the table does not exist.
    func refresh() throws(LeibrixError) -> Bool
    /// Does nothing where somebody else was faster.
    func create(for writer: LakeWriter) throws(LeibrixError)

    func files(at version: Int64) throws(LeibrixError) -> [LakeFile]
    /// The commit that follows an earlier version. `files` is nil where it deletes or updates rows.
    func commit(after version: Int64) throws(LeibrixError) -> (version: Int64, files: [LakeFile]?)

    /// How new files with these columns have to be partitioned; nil where a sink cannot do that.
    func partitionSpec(for schema: TableSchema) -> PartitionSpec?
    func epoch(of writer: String) -> Int64?
    /// Whether the table certainly lacks that commit, and has not merely forgotten it.
    func hasLost(epoch: Int64, of writer: String) -> Bool
    /// Commits on top of `version`; false where another commit came first. With `replaced` files no row changes.
    func commit(_ files: [DataFile], replacing replaced: [DataFile], by writer: LakeWriter, epoch: Int64)
        throws(LeibrixError) -> Bool

    /// Gives the table a sink's columns; false where another commit came first.
    func evolve(to wanted: SchemaWish, by writer: LakeWriter) throws(LeibrixError) -> Bool

    /// The writer's live files that may be compacted now.
    func ownFiles(of writer: LakeWriter) throws(LeibrixError) -> OwnFiles
    /// Writes a checkpoint where the format has them, and removes the writer's expired versions and their files.
    func cleanUp(for writer: LakeWriter) throws(LeibrixError)
}

extension LakeTable {
    static var maintenanceProperty: String { "leibrix.maintenance" }

    func requireExisting() throws(LeibrixError) {
        guard try refresh() else {
            throw LeibrixError(.sourceUnavailable, "the lake table does not exist", hint: "Check its path or name.")
        }
    }

    func refusal(_ reason: String) -> LeibrixError {
        LeibrixError(
            .streamSchema, "a sink cannot write to \(location): \(reason)",
            hint: "Adapt the stream with CAST and AS, or let the sink create a table.")
    }

    func unreadable(_ reason: String) -> LeibrixError {
        LeibrixError(
            .streamSourceFailed, "\(location) cannot be followed: \(reason)",
            hint: "Create the source again with start = 'latest', or use a dataset.")
    }
}

/// The columns of a sink that follows its input's schema.
struct SchemaWish {
    /// Their ids mean nothing.
    var schema: TableSchema
    /// The input's own types, in the schema's order. A field that has one already keeps it.
    var inputTypes: [DataType]
    /// See `ConnectorContext.columnOrigins`.
    var origins: [String: String]
    /// Empty for a sink that appends. One with a key is about to write every row again.
    var key: [String]
    var replacesRows: Bool
}

struct LakeFile {
    var path: String
    /// Partition values that the file itself may lack, by column.
    var constants: JSON = [:]
    var deletes: [LakeDelete] = []
}

/// What removes rows from a data file.
enum LakeDelete {
    case vector(DeletionVector.Place)
    /// A file of paths and row numbers. `dataPath` is how it spells the data file.
    case positions(String, dataPath: String)
    /// A file of values of these fields.
    case equality(String, fieldIDs: [Int64])
}

struct LakeColumn: Equatable {
    var name: String
    /// nil for a nested or unknown type.
    var type: DataType?
    var isRequired: Bool
    var fieldID: Int?
    /// The table's name mapping: what files without field ids call the column. nil without a mapping.
    var mappedNames: [String]?
    /// Delta's type of a nested column whose fields have other names in the files.
    var mappedType: JSON?
    var wasRenamed = false
    /// The value in files that are older than the column.
    var initialDefault: JSON?

    /// Both formats write decimal(p, s); `names` has their other types.
    static func type(_ json: JSON?, names: [String: DataType]) -> DataType? {
        guard let text = json?.string else { return nil }
        let numbers = text.split { !$0.isNumber }.compactMap { UInt8($0) }
        guard text.hasPrefix("decimal"), numbers.count == 2, (1...38).contains(numbers[0]), numbers[1] <= numbers[0]
        else { return names[text] }
        return .decimal(width: numbers[0], scale: numbers[1])
    }
}
