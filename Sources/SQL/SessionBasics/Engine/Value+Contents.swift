package import Columnar

extension Value {
    package var asText: String? { if case .string(let text) = self { text } else { nil } }
    package var asList: [Value]? { if case .list(let items) = self { items } else { nil } }
}

extension Value {
    /// The text of a string value.
    package var text: String? { if case .string(let text) = self { text } else { nil } }
}
