// Rows of tables as streams have them: texts of JSON in the place of lists, decimals in that of numerics of any size.
internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import StreamEngine

extension Batch {
    /// The batch itself where it has neither, with the columns' places. A column with a number that a stream does not hold is left out.
    func carried(_ places: [Int]) -> (Batch, places: [Int]) {
        guard columns.contains(where: { $0.type.isList || $0.type == .numeric }) else { return (self, places) }
        var (kept, made, keptPlaces) = ([Column](), [Batch](), [Int]())
        for (place, column) in zip(places, columns) {
            guard column.type.isList || column.type == .numeric else {
                kept.append(column)
                keptPlaces.append(place)
                continue
            }
            let isList = column.type.isList
            let values = (0..<rowCount).map { isList ? column.value(at: $0).listText : column.value(at: $0).streamedNumber }
            guard !values.contains(where: { $0 == nil }) else { continue }
            let batch = Batch.rows(values.map { [$0 ?? .null] }, [DataType.Field("", column.type.followed.carried)])
            made.append(batch)
            kept.append(batch.columns[0])
            keptPlaces.append(place)
        }
        return (Batch(rowCount: rowCount, columns: kept, owner: Owners(self, made)), keptPlaces)
    }

    private final class Owners {
        private let batch: Batch
        private let lists: [Batch]

        init(_ batch: Batch, _ lists: [Batch]) { (self.batch, self.lists) = (batch, lists) }
    }
}

extension Value {
    /// A numeric with ten digits behind the point, rounded half away from zero; nil for one that is no such decimal.
    fileprivate var streamedNumber: Value? {
        guard case .string(let text) = self else { return self }
        return OpenNumeric(text).decimal(width: 38, scale: 10).map { .decimal($0, width: 38, scale: 10) }
    }

    /// A list as a text of JSON; NULL for NULL.
    fileprivate var listText: Value { isNull ? .null : .string(json) }

    /// Numbers keep their digits; what JSON has no value for is a text.
    private var json: String {
        switch self {
        case .null: "null"
        case .list(let items): "[" + items.map(\.json).joined(separator: ",") + "]"
        case .boolean, .integer, .unsigned, .hugeInt, .decimal: plainText ?? "null"
        case .double(let number) where number.isFinite: "\(number)"
        case .real(let number) where number.isFinite: "\(number)"
        default: JSON.string(plainText ?? "").text()
        }
    }
}

extension LeibrixError {
    static var notStreamed: LeibrixError {
        LeibrixError(
            .outOfRange, "a numeric of its tables is NaN, infinite or has more than 28 digits before the point",
            hint: "Change the row and REFRESH MATERIALIZED VIEW, or let the query read another column.")
    }
}
