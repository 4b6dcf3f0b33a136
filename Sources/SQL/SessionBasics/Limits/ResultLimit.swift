package import Base

extension LeibrixError {
    package static func resultTooLarge(rowsMax: Int) -> LeibrixError {
        LeibrixError(
            .limitExceeded, "the result has more than \(rowsMax) rows, the limit max_result_rows",
            hint: "Aggregate or LIMIT, or ask an administrator to raise the bound.")
    }
}
