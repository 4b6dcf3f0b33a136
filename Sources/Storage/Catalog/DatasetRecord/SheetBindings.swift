package import Base

/// Which sheet of each workbook a dataset was last loaded from.
package struct SheetBindings: Sendable, Hashable {
    package struct Binding: Sendable, Hashable {
        package var sheet: String
        /// The workbook's other sheets with values.
        package var others: [String]

        package init(sheet: String, others: [String]) { (self.sheet, self.others) = (sheet, others) }
    }

    package var byPath: [String: Binding] = [:]

    package init() {}

    /// For each path, the sheet and then the others.
    package var json: JSON {
        .object(byPath.sorted { $0.key < $1.key }.map { JSON.Member($0, JSON(names: [$1.sheet] + $1.others)) })
    }

    package init(json: JSON) {
        for member in json.members ?? [] {
            guard let names = member.value.names, let sheet = names.first else { continue }
            byPath[member.name] = Binding(sheet: sheet, others: Array(names.dropFirst()))
        }
    }
}
