package import Base
package import Catalog
package import Columnar

extension OptionReader {
    package mutating func required(_ name: String, of connector: String, example: String) throws(LeibrixError) -> String
    {
        guard let text = try text(name), !text.isEmpty, !text.utf8.contains(0) else {
            throw LeibrixError(
                .streamConnector, "\(connector) needs option \"\(name)\"", hint: "For example: \(name) = '\(example)'.")
        }
        return text
    }

    package mutating func choice<T: RawRepresentable<String> & CaseIterable>(_ name: String, default fallback: T)
        throws(LeibrixError) -> T
    {
        guard let option = take(name) else { return fallback }
        if case .string(let text) = option.value, let chosen = T(rawValue: text.lowercased()) { return chosen }
        throw invalid(option, takes: T.allCases.map { "'\($0.rawValue)'" }.joined(separator: " or "))
    }

    /// The option `unknown` of sources that read JSON.
    package mutating func ignoresUnknown() throws(LeibrixError) -> Bool {
        enum Unknown: String, CaseIterable { case refuse, ignore }
        return try choice("unknown", default: Unknown.refuse) == .ignore
    }

    /// The positions of the columns that an option lists, with commas between them.
    package mutating func columns(_ name: String, among columns: [DataType.Field]) throws(LeibrixError) -> [Int] {
        guard let option = take(name) else { return [] }
        if case .string(let text) = option.value {
            let names = text.split(separator: ",").map { $0.split(separator: " ").joined(separator: " ") }
            let found = names.compactMap { name in columns.firstIndex { $0.name == name } }
            if !found.isEmpty, Set(found).count == names.count { return found }
        }
        throw invalid(option, takes: "columns among '\(columns.map(\.name).joined(separator: ", "))'")
    }
}
