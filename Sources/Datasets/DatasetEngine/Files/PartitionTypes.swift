internal import Base
internal import Catalog
internal import Columnar

/// Corrects the types that DuckDB guesses from the names of folders such as `month=11`.
///
/// Its guess changes with the folders that are there: `month=01` makes text of integers. So a column keeps the type
/// that its dataset knows while all values fit it. And a name is a date only if it begins with a year of four digits,
/// whereas DuckDB also takes `day=05-01-2024` for one, and guesses the order of its parts.
struct PartitionTypes {
    /// By folded column, without those that stand for NULL.
    private var values: [String: Set<String>] = [:]
    /// By folded column: a folder whose value does not begin with a year.
    private var unclear: [String: String] = [:]
    /// Columns with a value that does.
    private var clear: Set<String> = []

    init(_ paths: [Substring]) {
        for folder in Set(paths.flatMap { $0.split(separator: "/").dropLast() }) {
            guard let sign = folder.firstIndex(of: "=") else { continue }
            let (column, value) = (ColumnDefinition.folded(String(folder[..<sign])), folder[sign...].dropFirst())
            let isNull: Bool = ["", "NULL", "__HIVE_DEFAULT_PARTITION__"].contains(value.uppercased())
            values[column, default: []].formUnion(isNull ? [] : [PercentEncoding.lenientlyDecoded(String(value))])
            guard value.contains(where: \.isNumber) else { continue }
            if value.prefix(while: \.isNumber).count >= 4 {
                clear.insert(column)
            } else {
                unclear[column] = String(folder)
            }
        }
    }

    func correct(_ columns: inout [ColumnDefinition], for use: SourceUse) throws(LeibrixError) {
        for (place, column) in columns.enumerated() {
            let name: String = column.foldedName
            guard let values = values[name] else { continue }
            let known: DataType? = (use.columns + use.filterColumns).first { $0.foldedName == name }?.type
            if let known, known != column.type, values.allSatisfy({ Self.fits($0, known) }) {
                columns[place].type = known
            } else if TimeKind(column.type) != nil, let folder = unclear[name] {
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

    private static func fits(_ value: String, _ type: DataType) -> Bool {
        let micros: Int64? = value.prefix(while: \.isNumber).count == 4 ? Instant.parseMicros(value) : nil
        return switch type {
        case .varchar: true
        case .bigInt: Int64(value) != nil
        case .date: micros?.isMultiple(of: 86_400_000_000) == true
        case .timestamp: micros != nil
        default: false
        }
    }
}
