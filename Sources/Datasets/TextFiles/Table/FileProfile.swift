internal import Base
internal import Catalog
internal import DuckDBKit
internal import Platform

/// What one pass over a whole file finds. A sample would miss the one late value that decides a type.
struct FileProfile: Sendable {
    private struct Key: Hashable {
        var file: TextFile
        var options: FileOptions
    }

    private static let cache = Lock<(profiles: [Key: FileProfile], columns: Int)>(([:], 0))

    static func forgetAll() { cache.withLock { $0 = ([:], 0) } }

    let file: TextFile
    let layout: FileLayout
    /// The file's own columns, then those of its partition folders.
    var names: [String] = []
    private(set) var columns: [ColumnProfile] = []
    /// The values of its partition columns.
    private(set) var partitions = Record()
    private(set) var rows: Int64 = 0
    private(set) var firstRowLine = 0
    private(set) var skippedLines: Set<Int> = []
    private(set) var notes: [FileNote] = []
    /// As in `Amounts`.
    private(set) var currencies: [Int: [Unicode.Scalar: ColumnProfile.Example]] = [:]
    /// Why it cannot be read. That is an error only if the file belongs to the table.
    private(set) var failure: LeibrixError?
    private(set) var secondHeader: LeibrixError?
    private(set) var endsWithLineEnd = true
    /// For a file that DuckDB can read as it is: the name of its compression.
    private(set) var directCompression: String?
    private var hasMisfit = false

    var ownCount: Int { names.count - partitions.cells.count }
    var doubt: LeibrixError? { layout.header?.doubt ?? layout.json?.doubt }

    static func of(_ file: TextFile, _ options: FileOptions, _ context: ValueContext, _ connection: Connection)
        throws(LeibrixError) -> FileProfile
    {
        let key = Key(file: file, options: options)
        if let known = cache.withLock({ $0.profiles[key] }) { return known }
        let profile: FileProfile
        do throws(LeibrixError) { profile = try read(file, options, context, connection) } catch {
            throw error.located(in: file.path)
        }
        cache.withLock { cache in
            if cache.columns > TextFileLimits.cachedColumnsMax { cache = ([:], 0) }
            cache.profiles[key] = profile
            cache.columns += profile.columns.count + 1
        }
        return profile
    }

    /// The usual encoding and quoting come first. Another is taken only if they fail, and the whole file fits it.
    private static func read(
        _ file: TextFile, _ options: FileOptions, _ context: ValueContext, _ connection: Connection
    )
        throws(LeibrixError) -> FileProfile
    {
        var profile: FileProfile
        do throws(LeibrixError) {
            profile = try FileProfile(file, options, codePage: nil, context, connection)
        } catch  where TextInput.isOfEncoding(error) {
            if options.encoding == nil, try !WesternText.isCertain(ByteInput(ReadableFile(file.path, connection))) {
                throw error
            }
            profile = try FileProfile(
                file, options, codePage: options.encoding ?? WesternText.name, context, connection)
        }
        guard profile.hasMisfit, let dialect = profile.layout.csv?.dialect else { return profile }
        let delimiter = dialect.delimiter.map { String(Unicode.Scalar($0)) } ?? "none"
        for (name, value) in [("escape", "\\")] + (dialect.delimiter == Byte.tab ? [("quote", "none")] : [])
        where options.values[name] == nil {
            let other = options.overridden(by: FileOptions([name: value, "delimiter": delimiter]))
            let attempt = try? FileProfile(file, other, codePage: profile.layout.codePage, context, connection)
            if let attempt, attempt.failure == nil, attempt.ownCount == profile.ownCount { return attempt }
        }
        return profile
    }

    private init(
        _ file: TextFile, _ options: FileOptions, codePage: String?, _ context: ValueContext, _ connection: Connection
    ) throws(LeibrixError) {
        let (layout, unread) = try FileLayout.read(file, options, codePage: codePage, connection)
        (self.file, self.layout) = (file, layout)
        guard layout.header?.names.isEmpty != true, !layout.isMarkup else { return }
        var scanner = try layout.scanner(file, unread: unread, connection)
        do throws(LeibrixError) {
            if let header = layout.header {
                try readRows(&scanner, header, unread, context)
            } else {
                try readObjects(&scanner, context)
            }
        } catch  where error.isOfContent && !TextInput.isOfEncoding(error) && !names.isEmpty {
            failure = error.located(in: file.path)
        }
        if !names.isEmpty { addPartitions(context) }
    }

    private mutating func readRows(
        _ scanner: inout any RecordScanner, _ header: HeaderGuess, _ input: TextInput?, _ context: ValueContext
    ) throws(LeibrixError) {
        var ledger = RowLedger(header, layout.csv?.dialect, layout.options, context)
        defer { (names, columns, hasMisfit) = (header.names, ledger.columns, ledger.hasMisfit) }
        try ledger.read(&scanner)
        (rows, firstRowLine, skippedLines) = (ledger.rows, ledger.firstRowLine, ledger.skippedLines)
        (notes, secondHeader, currencies) = (ledger.notes, ledger.secondHeader, ledger.amounts.currencies)
        guard let scanner = scanner as? CSVScanner, let csv = layout.csv, let input else { return }
        endsWithLineEnd = scanner.endsWithLineEnd
        if csv.skippedLines > 0 {
            let lines = csv.skippedLines == 1 ? "the first line" : "the first \(csv.skippedLines) lines"
            notes.append(FileNote(.skipped, lines, line: 1, option: "skip = \(csv.skippedLines)"))
        }
        guard ledger.isRegular, scanner.isRegular, csv.skippedLines == 0, !header.isPadded, input.isUTF8,
            csv.dialect == CSVDialect(delimiter: csv.dialect.delimiter ?? 0), csv.dialect.delimiter != Byte.space,
            input.fileBytes >= TextFileLimits.directBytesMin
        else { return }
        directCompression = input.codec.map { $0 == .gzip ? "gzip" : "zstd" } ?? "none"
    }

    private mutating func readObjects(_ scanner: inout any RecordScanner, _ context: ValueContext) throws(LeibrixError)
    {
        var record = Record()
        var found: [ColumnProfile] = []
        defer {
            names = ((scanner as? JSONScanner)?.keys ?? []).map { String(decoding: $0, as: UTF8.self) }
            columns = found + repeatElement(ColumnProfile(), count: names.count - found.count)
        }
        while try scanner.read(into: &record) {
            rows += 1
            for cell in record.cells {
                while found.count <= cell.column { found.append(ColumnProfile()) }
                found[cell.column].add(cell, in: record.bytes, line: record.line, context)
            }
        }
    }

    /// A column of the file itself wins over a folder of its name.
    private mutating func addPartitions(_ context: ValueContext) {
        for folder in file.partitionFolders {
            let key = folder.prefix { $0 != "=" }
            let name = ColumnDefinition.folded(String(key))
            guard !names.contains(where: { ColumnDefinition.folded($0) == name }) else { continue }
            let written = String(folder.dropFirst(key.count + 1))
            let isNull = written.uppercased() == "NULL" || written == "__HIVE_DEFAULT_PARTITION__"
            partitions.append(isNull ? "" : PercentEncoding.lenientlyDecoded(written))
            var column = ColumnProfile()
            column.add(partitions.cells[partitions.cells.count - 1], in: partitions.bytes, line: 0, context)
            names.append(name)
            columns.append(column)
        }
    }
}
