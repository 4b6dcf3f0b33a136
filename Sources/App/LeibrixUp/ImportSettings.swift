internal import Base
internal import Catalog

/// How `up` imports its source's tables. Each start stores it, for a cluster that may take the directory over.
struct ImportSettings: Sendable {
    static let catalog: String = "source"

    let namespace: String?
    let refresh: String
    /// The options among `--with` that belong to the import, as SQL after a comma: of its datasets, and its own.
    let option: String
    let indexesOption: String
    let isLive: Bool
    let isDropIn: Bool

    var periodMS: Int64 {
        CalendarDuration(refresh).map { $0.milliseconds + Int64($0.months) * 30 * 86_400_000 } ?? 10_000
    }

    var importedName: String { Self.catalog + (namespace.map { "." + sqlIdentifier($0) } ?? "") }

    var datasetOptions: String { "refresh = \(sqlString(refresh)), on_schema_change = 'follow'\(option)" }

    /// For these tables, as the source lists them, or for all.
    func statement(for tables: [[String]]? = nil) -> String {
        let names: String? = tables?.map { $0.map(sqlIdentifier).joined(separator: ".") }.joined(separator: ", ")
        let limit: String = names.map { " LIMIT TO (\($0))" } ?? ""
        let more: String = isDropIn ? ", keep_definitions = true, private = true" : ""
        return "IMPORT DATASETS FROM \(importedName)\(limit) WITH (\(datasetOptions)\(indexesOption)\(more))"
    }

    var text: String {
        let json: JSON = [
            "namespace": .optional(namespace), "refresh": .string(refresh), "option": .string(option),
            "indexes_option": .string(indexesOption), "live": .bool(isLive), "drop_in": .bool(isDropIn),
        ]
        return json.text()
    }
}

extension ImportSettings {
    /// nil for what `text` does not write.
    init?(_ text: String) {
        guard let json = try? JSON.parse(text), let refresh = json["refresh"]?.string,
            let option = json["option"]?.string,
            let isLive = json["live"]?.bool, let isDropIn = json["drop_in"]?.bool
        else { return nil }
        self.init(
            namespace: json["namespace"]?.string, refresh: refresh, option: option,
            indexesOption: json["indexes_option"]?.string ?? "", isLive: isLive, isDropIn: isDropIn)
    }
}
