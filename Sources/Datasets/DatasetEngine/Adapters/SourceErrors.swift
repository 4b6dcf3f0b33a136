// What went wrong while a source was read, told for those who mend sources: DuckDB's readers give some errors the backtrace of a
// library for a hint, and call a missing file of a lake an error of this machine.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension LeibrixError {
    /// `dataDirectory`: what concerns it is not the source's.
    func ofSource(dataDirectory: String) -> LeibrixError {
        var error = self
        if let hint {
            let lines = hint.split(separator: "\n").filter { !Self.isFrame($0) }
            error.hint = lines.isEmpty ? nil : lines.joined(separator: "\n")
        }
        // "DeltaKernel UnsupportedError (35): Unsupported: ..": the number says nothing to people.
        if message.hasPrefix("DeltaKernel "), let mark = message.firstRange(of: "): ") { error.message = String(message[mark.upperBound...]) }
        guard code == .io, !message.contains(dataDirectory) else { return error }
        let isUnsupported = message.contains("nsupported")
        error.code = isUnsupported ? .notSupported : .sourceUnavailable
        error.hint =
            error.hint
            ?? (isUnsupported ? "Write the table without it, or load a copy that is." : "Epochs that are READY keep serving; the source is asked again by itself.")
        return error
    }

    /// The source's refusal to be read, without the query that the scanner quotes before it.
    var refusalByPostgres: LeibrixError? {
        if message.contains("would be affected by row-level security") { return ServerAdapter.filteredRows(nil) }
        guard let found = message.firstRange(of: "ERROR:  permission denied") else { return nil }
        var error: LeibrixError = self
        error.message = "permission denied" + message[found.upperBound...].prefix { $0 != "\n" } + " at the source"
        error.hint = "Grant it to the catalog's user there, or leave the table out."
        return error
    }

    /// From the database that lists a lake's tables. DuckDB quotes its URI, which may have a password.
    func ofDatabase(of catalog: CatalogSpec) -> LeibrixError {
        guard code != .cancelled else { return self }
        // The extension advises a migration, which would lock the lake's other programs out.
        if message.contains("DuckLake catalog version mismatch") || message.contains("Only DuckLake versions") {
            let version: Substring? = message.firstRange(of: "catalog version is ").map {
                message[$0.upperBound...].prefix { $0 != "," }
            }
            return LeibrixError(
                .notSupported,
                "catalog \"\(catalog.name)\" is a DuckLake of \(version.map { "version \($0)" } ?? "another version"), and only version 1.0 is read",
                hint:
                    "Leibrix never migrates a source. Export its tables as Parquet, or read it once its writers use version 1.0."
            )
        }
        let text = catalog.metadataDatabase.map { message.replacing($0, with: "postgresql://…") } ?? message
        return SourceAdapters.unavailable(catalog, text)
    }

    /// DuckDB names neither file nor column when it meets an encoding that it does not read. `files` is asked for such an error alone.
    func namingFile(_ connection: Connection, _ files: () throws(LeibrixError) -> [String]) -> LeibrixError {
        guard shows(.unreadableEncoding), let paths = try? files(), !paths.isEmpty,
            let found = try? connection.rows(
                """
                SELECT file_name, path_in_schema, type, encodings, compression FROM parquet_metadata(\(SQLText.files(paths)))
                WHERE compression = 'LZO' OR \(ParquetRewrite.condition) ORDER BY compression <> 'LZO' LIMIT 1
                """
            ).first?.map({ $0.text ?? "" })
        else { return self }
        return LeibrixError(
            .notSupported, "\(found[0]) has column \"\(found[1])\" of type \(found[2]) encoded as \(found[3]) and compressed as \(found[4])",
            hint: "Write it with ZSTD or SNAPPY, and with BYTE_STREAM_SPLIT for FLOAT and DOUBLE alone.")
    }

    /// "   7: _ZN6duckdb17MultiFile..", and where known "             at ./library/file.rs:12:3" below it.
    private static func isFrame(_ line: Substring) -> Bool {
        let text = line.drop { $0 == " " }
        return line.hasPrefix(" ") && (text.hasPrefix("at ") || text.drop { $0.isASCII && $0.isNumber }.hasPrefix(": "))
    }
}
