public import Base
internal import Columnar

/// Whose operators, functions and types apply in statements that read a dataset, where PostgreSQL and DuckDB differ.
public enum DatasetDialect: String, Sendable, Hashable, CaseIterable {
    case postgres
    case duckDB = "duckdb"
}

extension OptionReader {
    /// The option `dialect` of a dataset, a catalog or a tenant; nil when it is not given.
    public mutating func dialect() throws(LeibrixError) -> DatasetDialect? {
        guard let option = take("dialect") else { return nil }
        guard case .string(let word) = option.value, let dialect = DatasetDialect(rawValue: word.lowercased()) else {
            throw invalid(option, takes: "'postgres' or 'duckdb'")
        }
        return dialect
    }
}
