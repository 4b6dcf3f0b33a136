package import Base
internal import DuckDBKit

/// A setting of PostgreSQL's that this server knows: what it takes, what it starts as, and whether clients are told.
package struct SettingDefinition: Sendable {
    package enum Kind: Sendable {
        case boolean
        /// Within bounds, in `unit` ("" or "ms").
        case integer(ClosedRange<Int>, unit: String)
        case real(ClosedRange<Double>)
        /// Of memory: a number with kB, MB, GB or TB.
        case size
        /// One of these, in lower case.
        case choice([String])
        case text
        case list
        /// Names of the planner's rewrites, between commas.
        case rewrites
        case timeZone
        case dateStyle
        /// Known and shown, never set.
        case fixed
    }

    package let name: String
    package let kind: Kind
    package let initial: String
    package let isReported: Bool
    package let category: String
    package let summary: String

    init(_ name: String, _ kind: Kind, _ initial: String, reported: Bool = false, _ category: String, _ summary: String) {
        self.name = name
        self.kind = kind
        self.initial = initial
        isReported = reported
        self.category = category
        self.summary = summary
    }

    package var unit: String? {
        if case .integer(_, let unit) = kind, !unit.isEmpty { return unit }
        return nil
    }

    /// pg_settings' vartype.
    package var valueType: String {
        switch kind {
        case .boolean: "bool"
        case .integer, .size: "integer"
        case .real: "real"
        case .choice: "enum"
        default: "string"
        }
    }
}

extension SettingDefinition {
    /// The value as it is kept and shown. Throws `invalidOption` with what the setting takes.
    package func canonical(_ values: [String], zones: TimeZoneNames, current: String? = nil) throws(LeibrixError)
        -> String
    {
        guard values.joined().utf8.count <= SessionLimits.settingBytesMax else {
            throw LeibrixError(.limitExceeded, "the value of \"\(name)\" is longer than \(SessionLimits.settingBytesMax) bytes")
        }
        if case .list = kind { return values.map(sqlIdentifierIfNeeded).joined(separator: ", ") }
        let value = values.joined(separator: ", ")
        switch kind {
        case .boolean: return try boolean(value)
        case .integer(let bounds, let unit): return try integer(value, bounds, unit)
        case .real(let bounds):
            guard let number = Double(value), bounds.contains(number) else { throw invalid(value, hint: "Use a number.") }
            return number == number.rounded() && abs(number) < 1e15 ? String(Int(number)) : String(number)
        case .size:
            guard let size = Self.size(value) else { throw invalid(value, hint: "Valid units for this parameter are \"B\", \"kB\", \"MB\", \"GB\" and \"TB\".") }
            return size
        case .choice(let choices):
            guard let choice = choices.first(where: { $0 == value.lowercased() }) else {
                throw invalid(value, hint: choices.count == 1 ? "Only \(choices[0]) is supported." : "Available values: \(choices.joined(separator: ", ")).")
            }
            return choice
        case .timeZone:
            guard let zone = zones.canonical(value) else {
                throw invalid(value, hint: zones.suggestion(value) ?? "Use a name like UTC or Europe/Paris.")
            }
            return zone
        case .rewrites: return try rewrites(value)
        case .dateStyle: return try dateStyle(value, current: current ?? initial)
        case .fixed:
            throw LeibrixError(.invalidOption, "parameter \"\(name)\" cannot be changed", sqlState: "55P02")
        case .text, .list: return value
        }
    }

    private func rewrites(_ value: String) throws(LeibrixError) -> String {
        let known: [String] = PlanRewrite.switches
        let given: [String] = value.lowercased().split(separator: ",").map {
            $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }
        for name in given where !name.isEmpty && !known.contains(where: { $0.lowercased() == name }) {
            throw invalid(name, hint: "Available values: \(known.joined(separator: ", ")).")
        }
        return known.filter { given.contains($0.lowercased()) }.joined(separator: ", ")
    }

    private func invalid(_ value: String, hint: String) -> LeibrixError {
        LeibrixError(.invalidOption, "invalid value for parameter \"\(name)\": \"\(value)\"", hint: hint)
    }

    private func boolean(_ value: String) throws(LeibrixError) -> String {
        switch value.lowercased() {
        case "on", "true", "t", "yes", "y", "1": return "on"
        case "off", "false", "f", "no", "n", "0": return "off"
        default:
            throw LeibrixError(.invalidOption, "parameter \"\(name)\" requires a Boolean value", hint: "Use on or off.")
        }
    }

    private func integer(_ value: String, _ bounds: ClosedRange<Int>, _ unit: String) throws(LeibrixError) -> String {
        guard let number = unit == "ms" ? Self.milliseconds(value) : Int(value) else {
            throw invalid(value, hint: unit == "ms" ? "Use a number and ms, s, min, h or d." : "Use a whole number.")
        }
        guard bounds.contains(number) else {
            throw LeibrixError(
                .invalidOption, "\(value) is outside the valid range for parameter \"\(name)\" (\(bounds.lowerBound) .. \(bounds.upperBound))",
                hint: "Choose a value within the range.")
        }
        return String(number)
    }

    /// "1500", "30s", "1.5 min".
    static func milliseconds(_ value: String) -> Int? {
        let text = value.filter { $0 != " " }
        let digits = text.prefix { $0.isNumber || $0 == "." || $0 == "-" }
        guard let number = Double(digits) else { return nil }
        let factors = ["": 1.0, "us": 0.001, "ms": 1, "s": 1_000, "min": 60_000, "h": 3_600_000, "d": 86_400_000]
        guard let factor = factors[String(text.dropFirst(digits.count)).lowercased()] else { return nil }
        let result = (number * factor).rounded()
        return abs(result) < 1e15 ? Int(result) : nil
    }

    /// A style, an order or both: what is not said stays, but for German's order.
    private func dateStyle(_ value: String, current: String) throws(LeibrixError) -> String {
        let styles = ["iso": "ISO", "sql": "SQL", "postgres": "Postgres", "german": "German"]
        let orders = ["mdy": "MDY", "us": "MDY", "noneuro": "MDY", "noneuropean": "MDY", "dmy": "DMY", "euro": "DMY", "european": "DMY", "ymd": "YMD"]
        let words = value.split { $0 == "," || $0 == " " }.map { $0.lowercased() }
        let (style, order) = (Set(words.compactMap { styles[$0] }), Set(words.compactMap { orders[$0] }))
        guard style.count <= 1, order.count <= 1, words.allSatisfy({ $0 == "default" || styles[$0] != nil || orders[$0] != nil }) else {
            throw invalid(value, hint: "Use one of ISO, SQL, Postgres and German, and one of MDY, DMY and YMD.")
        }
        let before = words.contains("default") ? initial : current
        return "\(style.first ?? String(before.prefix { $0 != "," })), \(order.first ?? (style.first == "German" ? "DMY" : String(before.suffix(3))))"
    }
}
