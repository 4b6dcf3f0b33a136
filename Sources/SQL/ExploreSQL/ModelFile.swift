public import Base

/// A relation's model, checked. Its format is in docs/guides/explore.md.
public struct ModelFile: Sendable {
    public static let measuresMax = 100
    public static let textBytesMax = 200

    /// As it was written.
    public let json: JSON
    /// By measure name: `parts` and `is_additive` of its `MeasureExpression`.
    public let expressions: JSON

    public init(_ json: JSON) throws(LeibrixError) {
        try Self.checkMembers(of: json, "a model", known: ["time", "measures", "columns"])
        _ = try Self.text("time", in: json)
        guard let measures = (json["measures"] ?? JSON.array([])).array, measures.count <= Self.measuresMax else {
            throw Self.invalid("\"measures\" must be a list of up to \(Self.measuresMax) measures")
        }
        var expressions: [JSON.Member] = []
        for measure in measures {
            let checked = try Self.check(measure: measure)
            guard !expressions.contains(where: { $0.name == checked.name }) else {
                throw Self.invalid("two measures are named \"\(checked.name)\"")
            }
            expressions.append(checked)
        }
        if let columns = json["columns"] {
            guard let members = columns.members else { throw Self.invalid("\"columns\" must be an object") }
            for column in members { try Self.check(column: column.value) }
        }
        self.json = json
        self.expressions = .object(expressions)
    }

    public var measureNames: [String] { (expressions.members ?? []).map(\.name) }

    /// The fields that its expression reads, such as `product.cost`.
    public func fields(ofMeasure name: String) -> [String] {
        let paths = (expressions[name]?["parts"]?.array ?? []).compactMap { $0.array }
        return paths.map { $0.compactMap { $0.string }.joined(separator: ".") }
    }

    /// Its expression as the console sends it, with the text that `field` gives for each field.
    public func sql(ofMeasure name: String, field: (String) -> String) -> String {
        let parts: [JSON] = expressions[name]?["parts"]?.array ?? []
        return parts.map { $0.string ?? field(($0.array ?? []).compactMap { $0.string }.joined(separator: ".")) }
            .joined()
    }

    /// As the model spells them.
    public var hiddenFields: [String] {
        (json["columns"]?.members ?? []).filter { $0.value["hidden"]?.bool == true }.map(\.name)
    }

    /// The definition of a measure, as it was written.
    public func measure(named name: String) -> JSON? { json["measures"]?.array?.first { $0["name"]?.string == name } }

    /// The same model with other definitions in its list of measures.
    public func replacingMeasures(with measures: [JSON]) throws(LeibrixError) -> ModelFile {
        let members: [JSON.Member] = (json.members ?? []).map {
            $0.name == "measures" ? JSON.Member($0.name, .array(measures)) : $0
        }
        return try ModelFile(.object(members))
    }

    /// Without the measures and settings that name another field.
    public func keeping(_ isKept: (String) -> Bool) throws(LeibrixError) -> ModelFile {
        var members: [JSON.Member] = []
        for member in json.members ?? [] {
            if let measures = member.value.array {
                let kept = measures.filter { fields(ofMeasure: $0["name"]?.string ?? "").allSatisfy(isKept) }
                members.append(JSON.Member(member.name, .array(kept)))
            } else if let columns = member.value.members {
                members.append(JSON.Member(member.name, .object(columns.filter { isKept($0.name) })))
            } else if isKept(member.value.string ?? "") {
                members.append(member)
            }
        }
        return try ModelFile(.object(members))
    }

    private static func check(measure: JSON) throws(LeibrixError) -> JSON.Member {
        try checkMembers(of: measure, "a measure", known: ["name", "label", "sql", "format"])
        guard let name = try text("name", in: measure), let sql = measure["sql"]?.string else {
            throw invalid("a measure needs \"name\" and \"sql\"")
        }
        try checkAppearance(of: measure)
        do throws(LeibrixError) {
            let expression = try MeasureExpression(sql)
            let members: JSON = ["parts": .array(expression.parts), "is_additive": .bool(expression.isAdditive)]
            return JSON.Member(name, members)
        } catch {
            throw LeibrixError(
                error.code, "measure \"\(name)\": \(error.message)", hint: error.hint, position: error.position)
        }
    }

    private static func check(column: JSON) throws(LeibrixError) {
        try checkMembers(of: column, "a column", known: ["label", "format", "hidden"])
        try checkAppearance(of: column)
        if let hidden = column["hidden"], hidden.bool == nil { throw invalid("\"hidden\" must be true or false") }
    }

    private static func checkAppearance(of item: JSON) throws(LeibrixError) {
        _ = try text("label", in: item)
        guard let format = try text("format", in: item) else { return }
        let isCurrency = format.utf8.count == 3 && format.allSatisfy { $0.isASCII && $0.isUppercase }
        guard isCurrency || ["integer", "decimal", "percent"].contains(format) else {
            throw LeibrixError(
                .invalidValue, "there is no format \"\(format)\"",
                hint: "Use integer, decimal, percent, or a currency's code such as EUR.")
        }
    }

    /// A repeated member is refused, since parsers disagree on which one counts.
    private static func checkMembers(of json: JSON, _ what: String, known: [String]) throws(LeibrixError) {
        guard let members = json.members else { throw invalid("\(what) must be an object") }
        var left = Set(known)
        for member in members where left.remove(member.name) == nil {
            throw LeibrixError(
                .invalidOption, "\(what) has an unknown or repeated member \"\(member.name.prefix(100))\"",
                hint: "Known are \(known.joined(separator: ", ")).")
        }
    }

    private static func text(_ name: String, in json: JSON) throws(LeibrixError) -> String? {
        guard let member = json[name] else { return nil }
        guard let text = member.string, (1...textBytesMax).contains(text.utf8.count) else {
            throw invalid("\"\(name)\" must be a text of 1 to \(textBytesMax) bytes")
        }
        return text
    }

    private static func invalid(_ message: String) -> LeibrixError {
        LeibrixError(.invalidValue, message, hint: "/openapi.json describes a model.")
    }
}
