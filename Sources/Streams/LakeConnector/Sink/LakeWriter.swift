internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import IcebergWriter

/// A sink as its table sees it. Its identity is in the name of every data file and manifest that it writes, which is
/// how it knows what it may compact and remove.
struct LakeWriter {
    var identity: String
    /// The sink's columns, with the table's types and field ids.
    var schema: TableSchema
    var spec = PartitionSpec.none
    /// The fields by which rows are upserted; empty where they are appended.
    var key: [TableSchema.Field] = []
    /// nil: nothing expires.
    var retention: Retention?

    /// The identity's last digits. They fit into a UUID, since table buckets accept only the usual names for metadata.
    var tag: String { String(identity.suffix(12)) }

    func makeUUID() -> String { String(IcebergTableWriter.uuid().dropLast(tag.count)) + tag }
    func owns(_ path: String) -> Bool { path.fileName.utf8.firstRange(of: tag.utf8) != nil }
}

extension String {
    /// What follows the last slash.
    var fileName: Substring { utf8.lastIndex(of: UInt8(ascii: "/")).map { self[index(after: $0)...] } ?? self[...] }
}

/// A version expires when it is older than `ageMS`, or not among the newest `versionsMax`.
struct Retention {
    /// nil where the sink names none.
    var ageMS: Int64?
    var versionsMax = LakeLimits.snapshotsMax
}

/// A sink's options for the upkeep of its table. What they do not say follows the table's `isMaintained`.
struct MaintenanceOptions {
    static let names = ["compaction", "expire_snapshots", "snapshot_retention", "snapshots_max"]

    private let compacts: Bool?
    private let expires: Bool?
    private var limits = Retention()

    init(_ options: inout OptionReader) throws(LeibrixError) {
        let hasLimits = options.has("snapshot_retention") || options.has("snapshots_max")
        compacts = try options.boolean("compaction")
        expires = try options.boolean("expire_snapshots") ?? (hasLimits ? true : nil)
        if let age = try options.duration("snapshot_retention") {
            limits.ageMS = age.millisecondsMax
        }
        if let count = try options.integer("snapshots_max", in: 1...100_000) { limits.versionsMax = Int(count) }
    }

    func compacts(_ table: any LakeTable) -> Bool { compacts ?? table.isMaintained }
    func retention(_ table: any LakeTable) -> Retention? { expires ?? table.isMaintained ? limits : nil }
}

extension CalendarDuration {
    var millisecondsMax: Int64 { Int64(months) * 31 * 86_400_000 + milliseconds }
}

/// The option `partition_by`.
enum PartitionOption: Equatable {
    case unpartitioned
    case time(column: String, PartitionSpec.Transform)

    /// nil without the option. A timestamp without a transform is partitioned by day.
    static func take(_ options: inout OptionReader, among columns: [DataType.Field]) throws(LeibrixError) -> Self? {
        guard let option = options.take("partition_by") else { return nil }
        if option.value == "none" { return .unpartitioned }
        if case .string(let text) = option.value {
            for column in columns {
                let plain: PartitionSpec.Transform = column.type.base == .date ? .identity : .day
                let transform =
                    text == column.name
                    ? plain : PartitionSpec.Transform.allCases.first { "\($0.rawValue)(\(column.name))" == text }
                if let transform, transform.applies(to: column.type.base) {
                    return .time(column: column.name, transform)
                }
            }
        }
        throw options.invalid(
            option, takes: "'none', a date or timestamp column, or hour, day, month or year of one: 'day(ts)'")
    }

    init(_ spec: PartitionSpec) {
        self = spec.field.map { .time(column: $0.source.name, $0.transform) } ?? .unpartitioned
    }

    func spec(in schema: TableSchema) -> PartitionSpec {
        guard case .time(let column, let transform) = self, let source = schema.field(column) else { return .none }
        return PartitionSpec(PartitionSpec.Field(transform, of: source))
    }
}
