package import Base

/// What was guessed, skipped or left out when a dataset's files were read.
public struct FileNote: Sendable, Hashable {
    /// The most important first.
    public enum Kind: String, Sendable, CaseIterable {
        case leftOut = "left_out"
        case warning, guess, skipped
    }

    public var kind: Kind
    public var message: String
    public var file: String?
    public var line: Int?
    public var column: String?
    /// A cell's text. It is apart from the message, since not everybody may see it.
    public var value: String?
    /// The option that states or changes it, as SQL.
    public var option: String?

    public init(
        _ kind: Kind, _ message: String, file: String? = nil, line: Int? = nil, column: String? = nil,
        value: String? = nil, option: String? = nil
    ) {
        (self.kind, self.message, self.file, self.line) = (kind, message, file, line)
        (self.column, self.value, self.option) = (column, value, option)
    }

    package var json: JSON {
        let all: JSON = [
            "kind": .string(kind.rawValue), "message": .string(message), "file": .optional(file),
            "line": .optional(line.map { Int64($0) }), "column": .optional(column), "value": .optional(value),
            "option": .optional(option),
        ]
        return .object((all.members ?? []).filter { !$0.value.isNull })
    }

    package init?(json: JSON) {
        guard let kind = json["kind"]?.string.flatMap({ Kind(rawValue: $0) }), let message = json["message"]?.string
        else { return nil }
        self.init(
            kind, message, file: json["file"]?.string, line: json["line"]?.integer.map { Int($0) },
            column: json["column"]?.string, value: json["value"]?.string, option: json["option"]?.string)
    }
}
