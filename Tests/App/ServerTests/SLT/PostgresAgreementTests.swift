// What the files about tables expect is what a real PostgreSQL 15 answers: the same rows, the same SQLSTATE, the same words.
import Foundation
import Testing

@Suite struct PostgresAgreementTests {
    /// Files in which nothing is this product's own.
    static let files =
        [
            "errors/tables_errors", "views/tables_views", "definitions/tables_ddl", "catalog/applications",
            "changes/written_changes", "queries/as_postgres", "catalog/programs", "definitions/kinds",
            "definitions/partitions", "numbers/numeric", "indexes/numeric_keys", "time/moments", "routines/calls",
            "text/search", "indexes/gin", "queries/edges", "routines/routines", "routines/triggers", "types/ranges",
            "queries/forms", "numbers/scales", "views/view_changes", "definitions/definitions", "time/styles",
            "types/values", "definitions/cascades", "types/coercions", "definitions/dependents", "numbers/digits",
            "queries/namesakes", "catalog/reflected", "changes/few_rows", "time/interval_fields", "types/hstore",
            "text/citext", "text/trigrams", "indexes/key_options", "numbers/met_numbers", "text/quotes", "text/accents",
            "types/rare_calls", "queries/sorted_sets", "types/small_values", "queries/walks", "definitions/replanning",
            "definitions/migrations", "definitions/partition_moves", "changes/changed_rows", "access/readers",
            "catalog/shown_names", "numbers/gathered_scales", "text/excerpts", "queries/outer_bounds",
        ]
        .map {
            "tables/\($0).slt"
        }
        + ["expressions", "json", "numbers", "patterns", "time", "unknowns"].map { "postgres/\($0).slt" }

    @Test(.enabled(if: PostgresServer.isInstalled, "PostgreSQL 15 is not installed")) func postgresAnswersTheSame() throws {
        let postgres = try PostgresServer()
        for name in Self.files {
            let path = "\(SLTTests.folder)/\(name)"
            var file = try SLTFile(path: path, text: String(contentsOfFile: path, encoding: .utf8))
            for index in file.records.indices {
                // Hints are this product's.
                if case .error(let state, _, let words) = file.records[index].kind {
                    file.records[index].kind = .error(sqlState: state, wantsHint: false, words: words)
                }
            }
            #expect(file.records.count > 30)
            var runner = SLTRunner(file: file) { try postgres.connect() }
            let failures = runner.run()
            #expect(failures.isEmpty, "\(name): \(failures.count) differ from PostgreSQL:\n\(failures.prefix(10).map { "\($0)" }.joined(separator: "\n"))")
        }
    }
}
