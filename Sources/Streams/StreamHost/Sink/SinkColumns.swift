internal import Base
internal import Catalog
internal import Columnar

/// The columns of a sink as its connector gets them. A numeric without a precision keeps its text where the target takes
/// any digits, and is a `numeric(38, 10)` elsewhere.
struct SinkColumns {
    let fields: [DataType.Field]
    private let rounds: Bool

    init(_ columns: [DataType.Field], of sink: StreamObject) {
        rounds = sink.delivery.roundsNumerics
        fields = sink.writesAnyDigits ? columns : columns.map { DataType.Field($0.name, $0.type.followed) }
    }

    /// Throws for a numeric that the target would not get as it is.
    func converted(_ batch: Batch) throws(LeibrixError) -> Batch {
        guard let converted = batch.withDecimals(fields.map(\.type), rounding: rounds) else {
            throw rounds ? .notStreamed : Self.tooManyDigits
        }
        return converted
    }

    private static var tooManyDigits: LeibrixError {
        LeibrixError(
            .outOfRange, "a numeric without a precision does not fit the numeric(38, 10) that the sink writes",
            hint: "Create the sink again, with a cast of that column to numeric(p, s), double precision or text.")
    }
}

extension StreamObject {
    /// Whether its connector writes numerics as text: to PostgreSQL, or as JSON or CSV.
    var writesAnyDigits: Bool {
        guard !delivery.roundsNumerics else { return false }
        switch connector?.lowercased() {
        case "postgres", "postgresql", "websocket": return true
        case "kafka": return format?.lowercased() != "avro"
        case "files":
            let path: String = options.first { $0.name == "path" }?.value.plainText ?? ""
            return format.map { $0.lowercased() != "parquet" } ?? !path.lowercased().hasSuffix(".parquet")
        default: return false
        }
    }
}
