// Plain files as one table: which of a folder's files belong to it, and what is reported of the others.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import TextFiles

extension FilesAdapter {
    func listingMessage(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> JSON {
        let (tables, skipped) = try listing(in: namespace, connection)
        return [
            "tables": .array(tables.map { .array($0.map { .string($0) }) }),
            "skipped": .array(skipped.map { .string($0.uri) }),
        ]
    }

    func describeFiles(_ table: [String], _ poll: SourcePoll, _ use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        var (poll, notes): (SourcePoll, [FileNote]) = (poll, [])
        try keepOneFormat(&poll.files, table, use, &notes)
        dropPackedTwins(&poll.files, &notes)
        let series: Set<String> = poll.skippedFiles.isEmpty ? [] : Set(poll.files.map { DataFileName($0.name).series })
        for path in poll.skippedFiles {
            let name = DataFileName(path.fileName)
            notes.append(FileNote(series.contains(name.series) ? .leftOut : .skipped, name.reasonToSkip, file: path))
        }
        let options = FileOptions(catalog.options).overridden(by: use.files)
        let served = ServedTable(
            columns: use.columns, filterColumns: use.filterColumns, widens: use.widensColumns, notes: use.fileNotes)
        let nowMS: Int64 = lakes.configuration.clock.wallMicros() / 1_000
        let parquet: PartitionFolders = PartitionFolders(poll: poll, use: use, nowMS: nowMS, connection: connection) {
            (poll) throws(LeibrixError) in try describeParquet(table, poll, use, options, served, connection)
        }
        var found =
            try poll.files[0].format == "parquet"
            ? parquet.table()
            : describeText(table, poll, use, options, served, connection)
        let names = Set(found.columns.map(\.foldedName))
        if let unknown = use.files.types.first(where: { !names.contains($0.foldedName) }) {
            throw LeibrixError(
                .undefinedColumn, "option \"types\" names the column \"\(unknown.name)\", which the files do not have",
                hint:
                    "They have: \(found.columns.prefix(30).map { sqlIdentifierIfNeeded($0.name) }.joined(separator: ", "))."
            )
        }
        found.fileNotes = TextTable.limited(notes + found.fileNotes)
        return found
    }

    /// A workbook never joins files of another format. Once a dataset exists, no other format does.
    private func keepOneFormat(
        _ files: inout [SourceFile], _ table: [String], _ use: SourceUse, _ notes: inout [FileNote]
    )
        throws(LeibrixError)
    {
        let formats = Dictionary(grouping: files.filter { !$0.isWorkbook }, by: \.format)
        guard formats.count <= 1 || !use.columns.isEmpty else { throw Self.severalTables(table, catalog) }
        // A format that was left out stays so, however many files of it follow.
        let otherFormat = "its format is not that of the table's other files"
        let leftOut = Set(use.fileNotes.filter { $0.message == otherFormat }.compactMap(\.file))
        func rank(_ files: [SourceFile]) -> (Int, Int, Int64) {
            (files.contains { leftOut.contains($0.uri) } ? 1 : 0, -files.count, files.map(\.age).min() ?? 0)
        }
        guard let format = formats.min(by: { rank($0.value) < rank($1.value) })?.key else { return }
        for file in files where file.format != format {
            notes.append(FileNote(.leftOut, otherFormat, file: file.uri))
        }
        files.removeAll { $0.format != format }
    }

    /// `x.csv.gz` beside `x.csv` has the same rows, or is being made of them.
    private func dropPackedTwins(_ files: inout [SourceFile], _ notes: inout [FileNote]) {
        guard files.contains(where: { DataFileName($0.name).codec != nil }) else { return }
        var kept = Dictionary(files.map { ($0.uri.bytewise, $0.name) }) { first, _ in first }
        files.removeAll { file in
            guard let codec = DataFileName(file.name).codec else { return false }
            guard let twin = kept[String(file.uri.dropLast(codec.count + 1)).bytewise] else {
                kept[String(file.uri.dropLast(codec.count + 1)).bytewise] = file.name
                return false
            }
            notes.append(FileNote(.leftOut, "it is taken for a compressed copy of \(twin)", file: file.uri))
            return true
        }
    }

    private func member(_ file: SourceFile, of table: [String]) -> TableMember {
        let name = DataFileName(file.name)
        let isPartitioned: Bool =
            file.uri.utf8.contains(UInt8(ascii: "="))
            && !ParquetAdapter.partitions(file.uri.dropFirst(root.count)).isEmpty
        guard !isPartitioned, !name.isPart else {
            return TableMember(path: file.uri, series: "", isPart: true, age: file.age)
        }
        let isNumbered = name.stem.contains(where: \.isNumber)
        // `sales/sales_2024.csv` is a part as much as `sales/2024.csv` is.
        let series: String = name.series
        let isPart: Bool = isNumbered && (series.isEmpty || series == DataFileName(table.last ?? "").series)
        return TableMember(path: file.uri, series: isPart ? "" : series, isPart: isPart, age: file.age)
    }

    private func describeParquet(
        _ table: [String], _ poll: SourcePoll, _ use: SourceUse, _ options: FileOptions, _ served: ServedTable,
        _ connection: Connection
    ) throws(LeibrixError) -> SourceTable {
        guard use.files.types.isEmpty else {
            throw LeibrixError(.invalidOption, "option \"types\" is not for Parquet files", hint: "Cast in a view.")
        }
        var (poll, notes): (SourcePoll, [FileNote]) = (poll, [])
        if poll.files.count > 1, !options.unitesFiles {
            let names = try ParquetFooters(poll.files, lakes, connection).columnNames()
            let files = poll.files.compactMap { file in names[file.uri.bytewise].map { (member(file, of: table), $0) } }
            let membership = try TableMembership(files, served: served, options)
            guard !membership.isDivided else { throw Self.severalTables(table, catalog) }
            notes = membership.notes + poll.files.compactMap { membership.strangers[$0.uri.bytewise] }
            poll.files.removeAll { membership.strangers[$0.uri.bytewise] != nil }
        }
        var found = try ParquetAdapter(catalog: catalog, lakes: lakes).describeAll(table, poll, for: use, connection)
        found.fileNotes = notes
        return found
    }

    private func textFile(_ file: SourceFile, of table: [String]) throws(LeibrixError) -> TextFile {
        let name = DataFileName(file.name)
        if let codec = name.codec, !["gz", "gzip", "zst", "zstd"].contains(codec) || file.isWorkbook {
            throw LeibrixError(
                .notSupported, "\(file.uri) is compressed as .\(codec)",
                hint: file.isWorkbook ? "Unpack it." : "Use .gz or .zst.")
        }
        let format: TextFile.Format =
            file.isWorkbook ? .workbook : file.format != "json" ? .csv : name.suffix == "json" ? .json : .jsonLines
        let folders = SourceFiles.steps(to: file.uri, from: root).dropLast().filter { $0.contains("=") }
        var text = TextFile(
            member(file, of: table), pattern: SQLText.pattern(file.uri), format: format,
            version: "\(catalog.key)|\(file.mark)", partitionFolders: folders)
        text.modifiedNanos = SourceAdapters.isLocal(file.uri) ? file.age : nil
        return text
    }

    /// To a new dataset, a workbook with several sheets is a namespace.
    private func sheet(
        of file: SourceFile, _ table: [String], _ poll: SourcePoll, _ use: SourceUse, _ choice: inout SheetChoice,
        _ connection: Connection
    ) throws(LeibrixError) -> String {
        let sheets = try sheets(of: file, connection)
        if let named = poll.sheet {
            guard sheets.filled.contains(named) else {
                throw SourceAdapters.noTable(table, catalog, sheets.filled.map { table.dropLast() + [$0] })
            }
            return named
        }
        if sheets.filled.count > 1, use.columns.isEmpty, use.sheets.byPath.isEmpty {
            throw Self.severalTables(table, catalog, "it has several sheets")
        }
        guard let sheet = try choice.choose(among: sheets, of: file.uri) else {
            throw LeibrixError(.invalidValue, "\(file.uri): the workbook has only empty sheets", hint: "Fill a sheet.")
        }
        return sheet
    }

    private func describeText(
        _ table: [String], _ poll: SourcePoll, _ use: SourceUse, _ options: FileOptions, _ served: ServedTable,
        _ connection: Connection
    ) throws(LeibrixError) -> SourceTable {
        var (texts, choice): ([TextFile], SheetChoice) = ([], SheetChoice(use))
        for file in poll.files where file.bytes != 0 {
            var text = try textFile(file, of: table)
            if file.isWorkbook { text.sheet = try sheet(of: file, table, poll, use, &choice, connection) }
            texts.append(text)
        }
        let scratch = try LoaderDatabase.notes(of: connection)
        guard let text = try TextTable(texts, options: options, served: served, scratch: scratch, connection) else {
            throw Self.severalTables(table, catalog)
        }
        let time = use.timeColumn.map(ColumnDefinition.folded)
        let files = poll.files.filter { !text.strangers.contains($0.uri.bytewise) }.map { file in
            var file = file
            file.rows = text.rows(of: file.uri)
            file.mark += MarkHash.of(text.interpretation(of: file.uri))
            if let time, text.partitions(of: file.uri).contains(time),
                let found = ParquetFooters.partition(file.uri, time)
            {
                (file.timeBounds, file.mayHaveNullTimes) = (found.bounds, found.nulls)
            }
            return file
        }
        return SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: try text.relation([]), columns: text.columns,
            files: files, part: { files throws(LeibrixError) in try text.relation(files.map(\.uri)) },
            isReadByParts: true, rowsTotal: files.reduce(0) { $0 + ($1.rows ?? 0) },
            rowsTotalOrigin: "the first pass over the files", hasCountedRows: true,
            partitionColumns: Set(files.flatMap { text.partitions(of: $0.uri) }), hasWidenedColumns: use.widensColumns,
            fileNotes: choice.notes + text.notes, sheets: choice.bindings)
    }
}
