internal import Base
internal import ExploreSQL

extension PageDefinition {
    /// A tile or a control of the page, and the fields that it needs.
    struct Part: Equatable {
        enum Kind: String { case measure, dimension, time, filter }

        let kind: Kind
        /// A measure's key, such as `sum:amount`, or else the field.
        let name: String
        let fields: [String]
    }

    /// A page that names no measures shows this many of its model's (console/src/pages/explore/model.ts).
    private static let defaultMeasuresMax: Int = 5
    private static let modelPrefix: String = "model:"

    /// The names of the model's measures that the page shows.
    func measures(of model: ModelFile) -> [String] {
        let keys: [String] = values("measure")
        guard !keys.isEmpty else { return Array(model.measureNames.prefix(Self.defaultMeasuresMax)) }
        return model.measureNames.filter { keys.contains(Self.modelPrefix + $0) }
    }

    /// Each part once, including those that the page leaves to its model.
    func parts(_ model: ModelFile) -> [Part] {
        var all: [(name: String, value: String)] = parameters
        all += measures(of: model).map { (name: "measure", value: Self.modelPrefix + $0) }
        if values("time").isEmpty, let time = model.json["time"]?.string { all.append(("time", time)) }
        var parts: [Part] = []
        for case let part? in all.map({ Self.part($0.name, $0.value, model) }) where !parts.contains(part) {
            parts.append(part)
        }
        return parts
    }

    /// The content without these parts. The browser would fill an empty list with its own choices, so none is left.
    func content(without omitted: [Part], _ model: ModelFile) -> String {
        func isKept(_ name: String, _ value: String) -> Bool {
            Self.part(name == "rank" ? "measure" : name, value, model).map(omitted.contains) != true
        }
        let kept: [Int] = parameters.indices.filter { isKept(parameters[$0].name, parameters[$0].value) }
        guard kept.count < parameters.count else { return content }
        var pairs: [String] = kept.map { String(encodedParameters[$0]) }
        for (name, empty) in [("measure", "count"), ("dimension", ""), ("time", "")]
        where !values(name).isEmpty && !kept.contains(where: { parameters[$0].name == name }) {
            pairs.append("\(name)=\(empty)")
        }
        return pairs.joined(separator: "&")
    }

    /// nil for a parameter that names no field.
    private static func part(_ name: String, _ value: String, _ model: ModelFile) -> Part? {
        guard !value.isEmpty else { return nil }
        switch name {
        case "time": return Part(kind: .time, name: value, fields: [value])
        case "dimension", "split", "rows", "columns", "expand":
            return Part(kind: .dimension, name: value, fields: [value])
        case "in", "not", "between", "contains":
            return list(value).first.map { Part(kind: .filter, name: $0, fields: [$0]) }
        case "measure":
            let words: [String] = value.split(separator: ":", maxSplits: 1).map { String($0) }
            guard words.count == 2 else { return nil }
            let fields: [String] =
                switch words[0] {
                case "model": model.fields(ofMeasure: words[1])
                case "product": list(words[1])
                default: [words[1]]
                }
            return Part(kind: .measure, name: value, fields: fields)
        default: return nil
        }
    }

    /// The fields of the page's filters, which no model changes.
    var filteredFields: [String] {
        ["in", "not", "between", "contains"].flatMap(values).compactMap { Self.list($0).first }
    }

    private static func list(_ text: String) -> [String] {
        ((try? JSON.parse(text))?.array ?? []).compactMap { $0.string }
    }
}
