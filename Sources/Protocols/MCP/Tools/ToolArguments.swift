internal import Base

/// A call's arguments, read by the tool's input schema. A null counts as left out.
struct ToolArguments {
    private let tool: Tool
    private let json: JSON

    init(_ json: JSON, of tool: Tool) throws(LeibrixError) {
        (self.tool, self.json) = (tool, json)
        let known: [String] = (tool.properties.members ?? []).map(\.name)
        if let unknown = json.members?.first(where: { !known.contains($0.name) }) {
            throw LeibrixError(
                .invalidOption, "\(tool.rawValue) has no argument \"\(unknown.name.prefix(100))\"",
                hint: "Its arguments are \(known.joined(separator: ", ")).")
        }
    }

    func string(_ name: String) throws(LeibrixError) -> String {
        guard let text = try optionalString(name) else { throw invalid(name, "a text") }
        return text
    }

    func optionalString(_ name: String) throws(LeibrixError) -> String? {
        guard let value = given(name) else { return nil }
        guard let text = value.string else { throw invalid(name, "a text") }
        if let choices = tool.properties[name]?["enum"]?.array, !choices.contains(value) {
            throw invalid(name, "one of " + choices.compactMap(\.string).joined(separator: ", "))
        }
        return text
    }

    func count(_ name: String) throws(LeibrixError) -> Int {
        func bound(_ key: String) -> Int64 { tool.properties[name]?[key]?.integer ?? 0 }
        guard let value = given(name) else { return Int(bound("default")) }
        guard let number = value.integer, (bound("minimum")...bound("maximum")).contains(number) else {
            throw invalid(name, "an integer from \(bound("minimum")) to \(bound("maximum"))")
        }
        return Int(number)
    }

    func list(_ name: String) throws(LeibrixError) -> [JSON] {
        guard let value = given(name) else { return [] }
        guard let items = value.array, items.count <= MCPLimits.itemsMax else {
            throw invalid(name, "a list of up to \(MCPLimits.itemsMax) items")
        }
        return items
    }

    func strings(_ name: String) throws(LeibrixError) -> [String] {
        let items: [JSON] = try list(name)
        guard items.allSatisfy({ $0.string != nil }) else { throw invalid(name, "a list of texts") }
        return items.compactMap(\.string)
    }

    private func given(_ name: String) -> JSON? { json[name].flatMap { $0.isNull ? Optional<JSON>.none : $0 } }

    private func invalid(_ name: String, _ kind: String) -> LeibrixError {
        LeibrixError(.invalidValue, "\"\(name)\" must be \(kind)", hint: "See the input schema of \(tool.rawValue).")
    }
}
