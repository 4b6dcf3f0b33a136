internal import Base
internal import Catalog
internal import Columnar

/// The columns that a table's files have together, and how each file's values are read.
struct TableSchema {
    private(set) var columns: [ColumnDefinition] = []
    private(set) var readings: [FileReading]
    private(set) var notes: [FileNote] = []

    init(_ files: [FileProfile], _ options: FileOptions, _ served: ServedTable, isFolder: Bool) throws(LeibrixError) {
        readings = files.map { FileReading(profile: $0, targets: [], rules: $0.names.map { _ in CellRule() }) }
        var (names, places): ([String], [String: Int]) = ([], [:])
        var sources: [[(file: Int, column: Int)]] = []
        for (index, file) in files.enumerated() {
            for (column, name) in file.names.enumerated() {
                let target = places[ColumnDefinition.folded(name)] ?? names.count
                if target == names.count {
                    places[ColumnDefinition.folded(name)] = target
                    names.append(name)
                    sources.append([])
                }
                sources[target].append((index, column))
                readings[index].targets.append(target)
            }
        }
        guard names.count <= TextFileLimits.columnsMax else {
            throw FileLayout.tooManyColumns.located(in: files[0].file.path)
        }
        let (declared, servedTypes) = (Self.types(options.types), Self.types(served.columns))
        let neighbours = files.map { Self.neighbours($0, declared, served) }
        for (name, places) in zip(names, sources) {
            let parts = places.map { file, column in
                ColumnPart(
                    path: files[file].file.path, delimiter: files[file].layout.csv?.dialect.delimiter,
                    isJSON: files[file].layout.json != nil, profile: files[file].columns[column],
                    neighbours: neighbours[file])
            }
            let folded = ColumnDefinition.folded(name)
            var evidence = ColumnEvidence(name: name, parts: parts, options: options, isEarlier: !served.widens)
            evidence.isOfFolders = places.allSatisfy { $0.column >= files[$0.file].ownCount }
            let filtered: DataType? = evidence.isOfFolders ? Self.types(served.filterColumns)[folded] : nil
            let found = try ColumnType(evidence, declared: declared[folded], served: servedTypes[folded] ?? filtered)
            for (place, rule) in zip(places, found.rules) { readings[place.file].rules[place.column] = rule }
            columns.append(ColumnDefinition(name, found.type))
            notes += found.notes
            noteAbsence(of: name, having: places.map(\.file), among: files)
        }
        // The one file that had a column may be removed, but most of them only go with the table itself.
        let gone = served.columns.filter { places[$0.foldedName] == nil }
        guard isFolder, gone.count * 2 < served.columns.count else { return }
        columns += gone
        notes += gone.map { FileNote(.warning, "no file has this column any more, so it is NULL", column: $0.name) }
    }

    private static func types(_ columns: [ColumnDefinition]) -> [String: DataType] {
        Dictionary(columns.map { ($0.foldedName, $0.type) }) { first, _ in first }
    }

    private static func neighbours(_ file: FileProfile, _ declared: [String: DataType], _ served: ServedTable) -> Traits
    {
        var traits: Traits = []
        for (name, column) in zip(file.names, file.columns) where !column.traits.has([.text, .code, .looseGroups]) {
            // `"3,7"` is refused as a possible list, so it is no evidence.
            let mayBeList = column.traits.has(.decimalComma) && !column.traits.has(.certainComma)
            if mayBeList, served.widens, file.layout.csv?.dialect.delimiter == Byte.comma, declared.isEmpty { continue }
            if declared.isEmpty || declared[ColumnDefinition.folded(name)] != .varchar { traits.add(column.traits) }
        }
        return traits
    }

    /// JSON leaves keys out as a matter of course; in a header it may mean that the column was renamed.
    private mutating func noteAbsence(of name: String, having: [Int], among files: [FileProfile]) {
        guard having.count < files.count, files[0].layout.json == nil else { return }
        let lacking = having.indices.first { having[$0] != $0 } ?? having.count
        let message =
            "the column is missing from \(files.count - having.count) of \(files.count) files, and NULL in their rows"
        notes.append(FileNote(.warning, message, file: files[lacking].file.path, column: name))
    }
}
