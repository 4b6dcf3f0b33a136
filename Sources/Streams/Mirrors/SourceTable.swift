internal import Base
internal import Catalog
package import Columnar

/// A table as its source describes it, with the choice of columns that its mirror has. `Migration` says what a
/// difference between two descriptions calls for.
package struct SourceTable: Sendable, Equatable {
    package struct Column: Sendable, Equatable {
        package var name: String
        package var type: DataType
        /// The type in the source's own terms, for its decoder.
        package var declared: String
        /// The n of char(n).
        package var paddedLength: Int?
        /// Stays through a rename. nil where the source has no such numbers.
        package var number: Int?
        /// What its stored values rely on, such as the labels of an enum. Gaining one is harmless, losing one is not.
        package var invariants: Set<String> = []
        /// Of an enum, in the source's order. A mirror keeps them only where it stores the column as an enum.
        package var labels: [String]?
        /// At the source, however it is mirrored. Not stored.
        package var isEnum = false
        package var isMirrored = true
        /// Added since the snapshot: older rows in the log lack it.
        package var isAdded = false
        /// Whether rows from before the column was added have NULL in it. Not stored.
        package var startsNull = false
        /// Why the column cannot be mirrored. Not stored.
        package var refusal: String?
        /// Whether the source computes it from other columns. A cascade that is applied here leaves it outdated.
        package var isComputed = false
        /// Its enum or domain. This and the next three are set with `keep_definitions` only.
        package var userType: UserType?
        /// Its type at the source, where it is stored as text instead.
        package var lostType: String?
        /// Its values arrive as amounts of money in the source's locale.
        package var isMoney = false
        /// The expression of a generated column. Snapshots read its values, and for the log's rows they are computed.
        package var generation: String?
        /// Of that expression. Only `rows` is stored.
        package var collations = CollationUse()
        /// The OID of its own collation. nil for a type without one, and as releases before 0.9 stored it.
        package var collation: String?

        package init(name: String, type: DataType, declared: String, paddedLength: Int? = nil) {
            (self.name, self.type, self.declared, self.paddedLength) = (name, type, declared, paddedLength)
        }

        package var storedType: DataType { labels.map(DataType.enumeration) ?? type }

        func hasDefinition(of other: Column) -> Bool {
            (name, type, declared, paddedLength, number)
                == (other.name, other.type, other.declared, other.paddedLength, other.number)
        }
    }

    package struct UserType: Sendable, Hashable {
        /// Schema and name.
        package let path: [String]
        package let isDomain: Bool

        package init(path: [String], isDomain: Bool) { (self.path, self.isDomain) = (path, isDomain) }
    }

    package var schema: String
    package var name: String
    /// Changes when the rows are replaced without a trace in the log. Its first word names the table itself.
    package var identity: String
    package var columns: [Column]
    /// Column names. Without a key, changes identify a row by all of its values.
    package var key: [String]
    /// Changes when the capture of its changes was interrupted. nil while they are not captured, or where it is not known.
    package var capture: String?
    /// Where all of these change together, the source has rewritten the table, and may have converted values.
    package var rewriteMarks: [String] = []
    /// Changes when the table is created again, which a session can keep out of the log. nil where that is not known.
    package var creationTime: String?
    /// For each partition that has rows, a text that changes when they may have changed without a trace in the log. Its
    /// first word names the partition. nil for other tables, and as an earlier release stored it.
    package var partitionMarks: [String]?
    /// Columns as they were before a migration: the log may still have rows of that time.
    package var formerColumns: [Column] = []
    package var foreignKeys: [SourceForeignKey] = []
    /// The names of the generated columns that `columns` lacks, by number. nil as an earlier release stored it.
    package var generatedColumns: [Int: String]? = [:]
    /// With `keep_definitions`: the generated columns, before it is decided which are computed here. Not stored.
    package var computable: [Column] = []
    /// A digest of what that decision was made from, and by name why columns were left out.
    var computableVersion: String?
    var omissions: [String: String] = [:]
    var keepsDefinitions = false
    /// The schema and name that it was mirrored under, once it has been renamed.
    var firstPath: [String]?
    /// False for the mirrors of earlier releases.
    var describesForeignKeys = true
    /// With a column list, columns that the source gains are not mirrored.
    var hasColumnList = false
    /// Whether enums are stored as enums, and not as text.
    var hasOrderedEnums = false
    /// The tables that it is a partition of, and its own partitions. Not stored.
    package var ancestors: [[String]] = []
    package var partitions: [[String]] = []

    package init(schema: String, name: String, identity: String, columns: [Column], key: [String]) {
        (self.schema, self.name, self.identity, self.columns, self.key) = (schema, name, identity, columns, key)
    }

    package var path: [String] { [schema, name] }
    package var text: String { schema + "." + name }
    package var cascades: [SourceForeignKey] { foreignKeys.filter(\.cascades) }
    var mirroredColumns: [Column] { columns.filter(\.isMirrored) }
    var hasComputedColumns: Bool { columns.contains { $0.isMirrored && $0.isComputed } }
    /// The names that its mirror claims, the one that takes precedence first.
    var paths: [[String]] { firstPath.map { [$0, path] } ?? [path] }

    mutating func move(to new: [String]) {
        firstPath = new == paths[0] ? nil : paths[0]
        (schema, name) = (new[0], new[1])
    }

    /// Keeps what an earlier description had decided, so that no release takes its own improvement for a change.
    mutating func adoptChoices(of earlier: SourceTable) {
        firstPath = path == earlier.paths[0] ? nil : earlier.paths[0]
        describesForeignKeys = earlier.describesForeignKeys
        if !describesForeignKeys { foreignKeys = cascades }
        let known = Dictionary(earlier.columns.compactMap { column in column.number.map { ($0, column) } }) { $1 }
        for (place, column) in columns.enumerated() {
            guard let old = column.number.flatMap({ known[$0] }), old.declared == column.declared else { continue }
            (columns[place].type, columns[place].paddedLength) = (old.type, old.paddedLength)
            columns[place].isMoney = old.isMoney
        }
    }

    mutating func setOrderedEnums(_ isOrdered: Bool) {
        hasOrderedEnums = isOrdered
        if !isOrdered { for place in columns.indices { columns[place].labels = nil } }
    }

    /// Whether rows that were read under this description are valid under a later one.
    func isContinued(by later: SourceTable) -> Bool {
        identity == later.identity && key == later.key && (capture == nil || capture == later.capture)
            && cascades == later.cascades
            && columns.elementsEqual(later.columns) {
                $0.hasDefinition(of: $1) && $0.invariants.isSubset(of: $1.invariants)
            }
    }

    /// Whether the source may have changed rows since, without a trace in the log.
    func mayHaveOtherRows(than later: SourceTable) -> Bool {
        let marks = Array(zip(rewriteMarks, later.rewriteMarks))
        return !marks.isEmpty && marks.allSatisfy { $0.0 != $0.1 }
            || creationTime != nil && creationTime != later.creationTime
    }

    /// The partitions that a later description has gained. nil where one of the others has changed.
    func partitions(addedIn later: SourceTable) -> [String]? {
        guard identity.prefix(while: { $0 != " " }) == later.identity.prefix(while: { $0 != " " }),
            let old = partitionMarks.map(Set.init), let new = later.partitionMarks, old.isStrictSubset(of: new)
        else { return nil }
        return new.filter { !old.contains($0) }.map { String($0.prefix { $0 != " " }) }
    }

    func isDescribed(by later: SourceTable) -> Bool {
        isContinued(by: later) && capture == later.capture && rewriteMarks == later.rewriteMarks
            && path == later.path && foreignKeys == later.foreignKeys && creationTime == later.creationTime
            && partitionMarks == later.partitionMarks
            && columns.elementsEqual(later.columns) {
                ($0.isComputed, $0.generation, $0.collations.rows) == ($1.isComputed, $1.generation, $1.collations.rows)
            }
            && (generatedColumns ?? [:]) == (later.generatedColumns ?? [:])
            && columns.map(\.invariants) == later.columns.map(\.invariants)
            && columns.map(\.userType) == later.columns.map(\.userType) && computableVersion == later.computableVersion
    }
}

extension SourceTable {
    var coded: JSON {
        let generated = generatedColumns?.sorted { $0.key < $1.key }.map { JSON.Member("\($0.key)", .string($0.value)) }
        return [
            "schema": .string(schema), "name": .string(name), "identity": .string(identity),
            "columns": .array(columns.map(\.coded)), "key": .array(key.map(JSON.string)),
            "capture": .optional(capture), "creation_time": .optional(creationTime),
            "partition_marks": partitionMarks.map(JSON.init(names:)) ?? .null,
            "rewrite_marks": .array(rewriteMarks.map(JSON.string)),
            "former_columns": .array(formerColumns.map(\.coded)), "has_column_list": .bool(hasColumnList),
            "has_ordered_enums": .bool(hasOrderedEnums), "foreign_keys": .array(foreignKeys.map(\.coded)),
            "describes_foreign_keys": .bool(describesForeignKeys),
            "first_path": firstPath.map(JSON.init(names:)) ?? .null,
            "generated_columns": generated.map { JSON.object($0) } ?? .null,
            "keeps_definitions": .bool(keepsDefinitions), "computable_version": .optional(computableVersion),
            "omissions": JSON(texts: omissions),
        ]
    }

    init?(coded json: JSON) {
        func texts(_ name: String) -> [String] { json[name]?.array?.compactMap(\.string) ?? [] }
        guard let schema = json["schema"]?.string, let name = json["name"]?.string,
            let identity = json["identity"]?.string, let coded = json["columns"]?.array,
            case let columns = coded.compactMap(Column.init(coded:)), columns.count == coded.count
        else { return nil }
        self.init(schema: schema, name: name, identity: identity, columns: columns, key: texts("key"))
        (capture, rewriteMarks) = (json["capture"]?.string, texts("rewrite_marks"))
        (creationTime, partitionMarks) = (json["creation_time"]?.string, json["partition_marks"]?.names)
        formerColumns = json["former_columns"]?.array?.compactMap(Column.init(coded:)) ?? []
        hasColumnList = json["has_column_list"]?.bool ?? false
        hasOrderedEnums = json["has_ordered_enums"]?.bool ?? false
        foreignKeys = json["foreign_keys"]?.array?.map(SourceForeignKey.init(coded:)) ?? []
        describesForeignKeys = json["describes_foreign_keys"]?.bool ?? false
        firstPath = json["first_path"]?.names
        keepsDefinitions = json["keeps_definitions"]?.bool ?? false
        (computableVersion, omissions) = (json["computable_version"]?.string, json["omissions"]?.texts ?? [:])
        generatedColumns = json["generated_columns"]?.members.map { members in
            Dictionary(members.map { (Int($0.name) ?? 0, $0.value.string ?? "") }) { $1 }
        }
        // The first format had the columns' numbers behind the three words of the identity.
        let words = identity.split(separator: " ", omittingEmptySubsequences: false)
        guard json["state"] == nil, words.count == 3 + columns.count else { return }
        self.identity = words.prefix(3).joined(separator: " ")
        for place in columns.indices { self.columns[place].number = Int(words[3 + place]) }
    }
}

extension SourceTable.Column {
    fileprivate var coded: JSON {
        var members = commonMembers.members ?? []
        if let userType {
            members.append(JSON.Member(userType.isDomain ? "domain" : "enum", JSON(names: userType.path)))
        }
        if let lostType { members.append(JSON.Member("lost_type", .string(lostType))) }
        if let generation { members.append(JSON.Member("generation", .string(generation))) }
        if let use = collations.rows { members.append(JSON.Member("collation_use", .string(use))) }
        if let collation { members.append(JSON.Member("collation", .string(collation))) }
        if isMoney { members.append(JSON.Member("money", .bool(true))) }
        if isComputed { members.append(JSON.Member("computed", .bool(true))) }
        return .object(members)
    }

    private var commonMembers: JSON {
        [
            "name": .string(name), "type": type.coded, "declared": .string(declared),
            "padded": .optional(paddedLength.map(Int64.init)), "number": .optional(number.map(Int64.init)),
            "mirrored": .bool(isMirrored), "added": .bool(isAdded),
            "invariants": .array(invariants.sorted().map(JSON.string)),
            "labels": labels.map { .array($0.map(JSON.string)) } ?? .null,
        ]
    }

    fileprivate init?(coded json: JSON) {
        guard let name = json["name"]?.string, let type = json["type"].flatMap(DataType.init(coded:)),
            let declared = json["declared"]?.string
        else { return nil }
        self.init(name: name, type: type, declared: declared, paddedLength: json["padded"]?.integer.map(Int.init))
        number = json["number"]?.integer.map(Int.init)
        invariants = Set(json["invariants"]?.array?.compactMap(\.string) ?? [])
        labels = json["labels"]?.array?.compactMap(\.string)
        if let path = (json["domain"] ?? json["enum"])?.names {
            userType = SourceTable.UserType(path: path, isDomain: json["domain"] != nil)
        }
        (lostType, generation) = (json["lost_type"]?.string, json["generation"]?.string)
        (collations.rows, collation) = (json["collation_use"]?.string, json["collation"]?.string)
        (isMoney, isComputed) = (json["money"]?.bool ?? false, json["computed"]?.bool ?? false)
        (isMirrored, isAdded) = (json["mirrored"]?.bool ?? true, json["added"]?.bool ?? false)
    }
}
