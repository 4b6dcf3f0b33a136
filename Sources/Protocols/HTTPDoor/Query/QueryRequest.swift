// What POST /query takes: {"sql": "SELECT …", "params": [1, "two", null], "settings": {"statement_timeout": "5s"}, "numbers": "text"}.
internal import Base
internal import Columnar
internal import ValueFormats

struct QueryRequest {
    var sql: String
    var parameters: [JSON] = []
    /// Of the statement's session.
    var settings: [(name: String, value: String)] = []
    /// Whether bigint and numeric are wanted as texts.
    var exactTexts = false
    var format: ResultFormat
    /// The statement is stopped after this many rows.
    var rowsMax: Int?
    /// Whether the answer tells its time, route and command tag.
    var wantsStatistics = false
    var successStatus = 200
}

extension QueryRequest {
    init(_ request: HTTPRequest) throws(LeibrixError) {
        let body = try JSONBody(request, members: ["sql", "params", "settings", "numbers", "max_rows", "statistics"])
        sql = try body.string("sql")
        format = ResultFormat(accepting: request.values("accept"))
        rowsMax = try body.optional("max_rows", "a number from 1") { $0.integer.flatMap { $0 > 0 ? Int($0) : nil } }
        wantsStatistics = try body.optional("statistics", "true or false", \.bool) ?? false
        guard format == .json || (rowsMax == nil && !wantsStatistics) else {
            throw LeibrixError(
                .invalidOption, "max_rows and statistics need an answer in JSON",
                hint: "Use LIMIT, or send Accept: application/json.")
        }
        switch body["params"] {
        case nil, .null?: parameters = []
        case .array(let items)?: parameters = items
        default: throw LeibrixError(.invalidValue, "\"params\" must be an array")
        }
        settings = try Self.settings(body["settings"])
        switch body["numbers"]?.string {
        case nil where body["numbers"] == nil, "number"?: exactTexts = false
        case "text"?: exactTexts = true
        default: throw LeibrixError(.invalidValue, "\"numbers\" must be \"number\" or \"text\"", hint: "\"text\" keeps every digit of bigint and numeric.")
        }
    }

    private static func settings(_ json: JSON?) throws(LeibrixError) -> [(name: String, value: String)] {
        guard let json, json != .null else { return [] }
        guard let members = json.members else {
            throw LeibrixError(.invalidValue, "\"settings\" must be an object", hint: "{\"settings\": {\"statement_timeout\": \"5s\"}}")
        }
        return members.map { ($0.name, $0.value.string ?? $0.value.text()) }
    }

    /// The parameters as values of the statement's types.
    func values(_ types: [DataType], _ coding: ValueCoding) throws(LeibrixError) -> [Value] {
        guard parameters.count == types.count else {
            throw LeibrixError(
                .protocolViolation, "the statement has \(types.count) parameters but \(parameters.count) were given",
                hint: "Give one value in params for each of $1, $2 ….")
        }
        var values: [Value] = []
        for (parameter, type) in zip(parameters, types) { values.append(try Self.value(parameter, type, coding)) }
        return values
    }

    static func value(_ json: JSON, _ type: DataType, _ coding: ValueCoding) throws(LeibrixError) -> Value {
        switch (json, type.base) {
        case (.null, _): return .null
        case (.array(let items), .list(let element)):
            var values: [Value] = []
            for item in items { values.append(try value(item, element, coding)) }
            return .list(values)
        case (.string(let text), _): return try coding.value(text, type)
        case (.bool(let flag), _): return try coding.value(flag ? "true" : "false", type)
        case (.integer(let number), _): return try coding.value(String(number), type)
        default: return try coding.value(json.text(), type)
        }
    }
}
