// A statement has DuckDB's meaning if it reads a dataset of that dialect, unless sql_dialect says otherwise.
internal import Analyzer
package import Base
internal import Catalog
internal import DuckDBKit
package import SQLSyntax

extension QueryPlanner {
    package func mayBeDuckDB(_ text: SQLText) -> Bool {
        let setting = context.derived.profile.dialect
        return setting == .automatic ? RelationResolver(context).readsDuckDBDialect(text) : setting == .duckDB
    }

    /// A view over datasets keeps the sql_dialect under which its columns were described.
    package func dialectMark(forView text: SQLText) -> String {
        let setting = context.derived.profile.dialect
        return setting == .automatic || RelationResolver(context).datasets(readBy: text).isEmpty ? "" : setting.viewMark
    }

    /// nil where somebody has chosen the dataset's dialect.
    package func dialectNotice(forNew name: String) -> LeibrixError? {
        guard context.datasetDirectory.all.contains(where: { $0.spec.name == name && $0.spec.dialect == nil }) else {
            return nil
        }
        return LeibrixError(
            .invalidOption, "dataset \"\(name)\" has DuckDB's SQL dialect; BI tools expect dialect = 'postgres'",
            hint: "Give the option dialect to the dataset, its catalog or its tenant.", sqlState: "00000")
    }

    /// The primary key and the columns of a table or dataset, for GROUP BY.
    var keyedColumns: @Sendable (_ schema: String?, _ name: String) -> TextNotes.KeyedColumns? {
        { [namespace, resolver = RelationResolver(context)] schema, name in
            guard case .dataset(let record)? = resolver.resolve(schema, name) else {
                return namespace.keyedColumns(schema: schema, name: name)
            }
            return (record.primaryKey?.columns ?? [], record.knownColumns.map(\.name))
        }
    }
}
