internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

/// What one pass over a whole file finds. A sample would miss the one late value that decides a type.
struct FileProfile: Sendable {
    private struct Key: Hashable {
        var file: TextFile
        var options: FileOptions
    }

    private static let cache = Lock<(profiles: [Key: FileProfile], columns: Int)>(([:], 0))

    let file: TextFile
    let layout: FileLayout
    private let isTranscoded: Bool
    private(set) var rows: Int64 = 0
    /// In the layout's order.
    private(set) var columns: [ColumnProfile]

    static func of(_ file: TextFile, _ reader: TextReader) throws(LeibrixError) -> FileProfile {
        let key = Key(file: file, options: reader.options)
        if let known = cache.withLock({ $0.profiles[key] }) { return known }
        let profile: FileProfile
        do throws(LeibrixError) { profile = try read(file, reader) } catch { throw error.located(in: file) }
        cache.withLock { cache in
            if cache.columns > TextFileLimits.cachedColumnsMax { cache = ([:], 0) }
            cache.profiles[key] = profile
            cache.columns += profile.columns.count + 1
        }
        return profile
    }

    private static func read(_ file: TextFile, _ reader: TextReader) throws(LeibrixError) -> FileProfile {
        do throws(LeibrixError) { return try FileProfile(file, at: file.pattern, reader) } catch {
            guard error.isOfEncoding, let copy = try reader.transcoded(file) else { throw error }
            return try FileProfile(file, at: copy, reader)
        }
    }

    /// Where its text is, in UTF-8.
    func pattern(_ reader: TextReader) throws(LeibrixError) -> String {
        try (isTranscoded ? reader.transcoded(file) : nil) ?? file.pattern
    }

    private init(_ file: TextFile, at pattern: String, _ reader: TextReader) throws(LeibrixError) {
        self.file = file
        isTranscoded = pattern != file.pattern
        layout = try FileLayout(file, at: pattern, reader)
        columns = layout.columns.map { _ in ColumnProfile() }
        guard !columns.isEmpty else { return }
        let cells = layout.columns.map { $0.type == nil ? "trim(\($0.sql))" : "NULL::VARCHAR" }.joined(separator: ", ")
        // DOUBLE keeps integers of 15 digits, and its own values are written with up to 17.
        let groups = try reader.connection.rows(
            """
            SELECT c, spelling, count(*), first(v)[:60], bool_or(contains(v, ':')),
              bool_or(CASE WHEN strlen(v) > 18 AND is_integer THEN TRY_CAST(v AS BIGINT) IS NULL END),
              bool_or(CASE WHEN strlen(v) <= 15 OR spelling > \(Spelling.dottedThousands.rawValue) THEN false
                WHEN spelling <= \(Spelling.integer.rawValue) THEN is_integer
                ELSE strlen(trim(regexp_replace(v, '[eE].*|\\D', '', 'g'), '0')) > 17 END)
            FROM (SELECT *, spelling = \(Spelling.integer.rawValue) AS is_integer
              FROM (SELECT c, v, \(Spelling.classifier) AS spelling
                FROM (SELECT unnest(range(\(columns.count))) AS c, unnest([\(cells)]) AS v
                  FROM \(layout.scan([pattern])))))
            GROUP BY c, spelling
            """)
        for group in groups {
            let place = Int(group[0].integer ?? 0)
            var spelling = group[1].integer.flatMap { Spelling(rawValue: $0) } ?? .text
            if layout.columns[place].isJSONString, spelling == .boolean || Spelling.numbers.contains(spelling) {
                spelling = .text
            }
            if place == 0 { rows += group[2].integer ?? 0 }
            let found = ColumnProfile(
                examples: [spelling: .init(value: group[3].string ?? "", path: file.path)],
                hasTimeOfDay: group[4] == .boolean(true), exceedsBigInt: group[5] == .boolean(true),
                exceedsDouble: group[6] == .boolean(true))
            columns[place] = columns[place].merged(with: found)
        }
    }
}
