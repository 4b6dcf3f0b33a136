// Which files of a folder are one table. Files with the same columns are. Files that are named alike but for numbers and
// months need more than half of their columns in common, and other files nearly all.
public import Base
public import Catalog

public struct TableMember: Sendable, Hashable {
    public let path: String
    /// Equal for files whose names differ only in numbers and months.
    let series: String
    /// Whether its name or folder says that it is one of many: `part-0`, `2024-01`, `day=1/`.
    let isPart: Bool
    /// Larger for later files.
    let age: Int64

    public init(path: String, series: String, isPart: Bool, age: Int64) {
        (self.path, self.series, self.isPart, self.age) = (path, series, isPart, age)
    }
}

/// What a dataset already has, which settles what its files leave open.
public struct ServedTable: Sendable {
    /// Empty for a new dataset.
    let columns: [ColumnDefinition]
    /// False for a dataset of an earlier release: it keeps its files and types, and has no exact decimals.
    let widens: Bool
    let notes: [FileNote]
    /// Folded.
    let names: Set<String>
    /// Those that the dataset filters by and does not load. The ones that folders name keep their types.
    let filterColumns: [ColumnDefinition]

    public init(columns: [ColumnDefinition], filterColumns: [ColumnDefinition] = [], widens: Bool, notes: [FileNote]) {
        (self.columns, self.filterColumns, self.widens, self.notes) = (columns, filterColumns, widens, notes)
        names = Set(columns.map(\.foldedName))
    }
}

public struct TableMembership {
    private struct Group {
        let columns: Set<String>
        var files: [TableMember] = []
        var series: Set<String> = []
    }

    /// The files that do not belong, with the reason.
    public private(set) var strangers: [String: FileNote] = [:]
    public private(set) var notes: [FileNote] = []
    /// A new dataset's files are several tables, none of which is clearly the folder's.
    public private(set) var isDivided = false

    public init(_ files: [(file: TableMember, columns: [String])], served: ServedTable, _ options: FileOptions)
        throws(LeibrixError)
    {
        var byColumns: [Set<String>: Group] = [:]
        var folded: [[String]: Set<String>] = [:]
        for (file, names) in files {
            let columns = folded[names] ?? Set(names.map(ColumnDefinition.folded))
            folded[names] = columns
            byColumns[columns, default: Group(columns: columns)].files.append(file)
            byColumns[columns]?.series.insert(file.series)
        }
        guard byColumns.count <= TextFileLimits.headersMax else {
            throw LeibrixError(
                .limitExceeded,
                "the table's files have more than \(TextFileLimits.headersMax) different headers, the limit",
                hint: "Give each table a folder of its own.")
        }
        // The table is around the files with the most of its columns, or else the most files, or else the oldest.
        var others = byColumns.values.map { group in
            let rank = (
                -group.columns.intersection(served.names).count, -group.files.count(where: \.isPart),
                -group.files.count,
                group.files.map(\.age).min() ?? 0, group.files[0].path
            )
            return (rank: rank, group: group)
        }.sorted { $0.rank < $1.rank }.map(\.group)
        guard !options.unitesFiles, !others.isEmpty else { return }
        var members = [others.removeFirst()]
        func admit(where belongs: (Group) -> Bool) {
            let split = others.partition(by: belongs)
            members += others[split...]
            others.removeSubrange(split...)
        }
        if !served.widens, !served.names.isEmpty {
            admit { $0.columns.isSubset(of: served.names) || $0.columns.isSuperset(of: served.names) }
        }
        var next = 0
        while next < members.count, !others.isEmpty {
            let member = members[next]
            admit { Self.areRelated(member, $0) }
            next += 1
        }
        var (kept, left) = (members.flatMap(\.files), others.flatMap(\.files))
        if let oldest = kept.min(by: { $0.age < $1.age }),
            let unlike = kept.first(where: { $0.series != oldest.series })
        {
            if options.values["union_files"] == nil {
                let message = "files with unlike names are one table, since their columns agree"
                notes.append(FileNote(.guess, message, file: unlike.path, option: "union_files = true"))
            } else {
                left += kept.filter { $0.series != oldest.series }
                kept.removeAll { $0.series != oldest.series }
            }
        }
        isDivided = served.columns.isEmpty && !left.isEmpty && !(kept.allSatisfy(\.isPart) && kept.count >= left.count)
        for file in left {
            strangers[file.path.bytewise] = FileNote(
                .leftOut, "its name and columns do not fit the table's other files", file: file.path,
                option: "union_files = true")
        }
    }

    private static func areRelated(_ one: Group, _ other: Group) -> Bool {
        let shared = one.columns.intersection(other.columns).count
        let (fewer, more) = (min(one.columns.count, other.columns.count), max(one.columns.count, other.columns.count))
        return one.series.isDisjoint(with: other.series) ? shared * 10 >= more * 9 : shared * 2 > fewer
    }
}
