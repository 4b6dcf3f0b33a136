internal import Base
internal import Catalog
internal import Columnar

/// A folder's name is a date only if it begins with a year of four digits. DuckDB also takes `day=05-01-2024` for one,
/// and guesses the order of its parts.
struct PartitionDates {
    /// By folded column: a folder whose value does not begin with a year.
    private var unclear: [String: String] = [:]
    /// Columns with a value that does.
    private var clear: Set<String> = []

    init(_ paths: [Substring]) {
        for folder in paths.flatMap({ $0.split(separator: "/").dropLast() }) {
            guard let sign = folder.firstIndex(of: "=") else { continue }
            let (column, value) = (ColumnDefinition.folded(String(folder[..<sign])), folder[sign...].dropFirst())
            guard value.contains(where: \.isNumber) else { continue }
            if value.prefix(while: \.isNumber).count >= 4 {
                clear.insert(column)
            } else {
                unclear[column] = String(folder)
            }
        }
    }

    /// Makes text of the columns whose dates would be guessed. A column that is `served` keeps its type.
    func correct(_ columns: inout [ColumnDefinition], served: [ColumnDefinition]) throws(LeibrixError) {
        for (place, column) in columns.enumerated() where TimeKind(column.type) != nil {
            let name = column.foldedName
            let known = served.first { $0.foldedName == name }?.type
            guard let folder = unclear[name] else {
                if known == .varchar, clear.contains(name) { columns[place].type = .varchar }
                continue
            }
            if known.flatMap(TimeKind.init) == nil {
                columns[place].type = .varchar
            } else if clear.contains(name) {
                throw LeibrixError(
                    .incompatibleSchema,
                    "the folder \(folder) does not begin with a year, as the table's other dates do",
                    hint: "Rename it to the form 2024-01-31. CREATE OR REPLACE DATASET loads the column as text.")
            }
        }
    }
}
