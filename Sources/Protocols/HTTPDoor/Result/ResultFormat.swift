/// The form of a statement's answer.
enum ResultFormat: Equatable {
    /// `{"columns": […], "rows": [[…]], "rows_affected": n}`
    case json
    case ndjson
    case csv(escapesFormulas: Bool)
    case arrow
    /// The admin API's list: `[{…}, {…}]`.
    case objects
    /// The admin API's one item; without a row, this message as a 404.
    case object(missing: String)
    /// `{"command": "CREATE TENANT"}`
    case command
    /// `{"datasets": [{…}, {…}], "command": "REFRESH DATASET"}`
    case receipts

    static let negotiable: [ResultFormat] = [.json, .ndjson, .csv(escapesFormulas: true), .arrow]

    /// The best of the Accept fields (RFC 9110, section 12.5.1); JSON where they name none.
    init(accepting fields: [String]) {
        var best = (format: ResultFormat.json, weight: 0.0)
        for item in fields.flatMap({ $0.lowercased().split(separator: ",") }) {
            let parts: [String] = item.split(separator: ";").map { $0.filter { !$0.isWhitespace } }
            let weight = parts.first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1
            guard weight > best.weight, var format = Self.negotiable.first(where: { $0.mediaType == parts.first })
            else { continue }
            if case .csv = format, parts.contains("formulas=keep") { format = .csv(escapesFormulas: false) }
            best = (format, weight)
        }
        self = best.format
    }

    var mediaType: String {
        switch self {
        case .json, .objects, .object, .command, .receipts: "application/json"
        case .ndjson: "application/x-ndjson"
        case .csv: "text/csv"
        case .arrow: "application/vnd.apache.arrow.stream"
        }
    }

    var contentType: String { if case .csv = self { mediaType + "; charset=utf-8" } else { mediaType } }
}
