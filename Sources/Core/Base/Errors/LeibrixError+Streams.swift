extension LeibrixError {
    /// The code that a refusal has among those of streams; its SQLSTATE stays.
    private static let ofStreams: [ErrorCode: ErrorCode] = [
        .syntax: .streamSyntax, .undefinedColumn: .streamName, .ambiguousName: .streamName, .undefinedSchema: .streamName, .invalidName: .streamName,
        .undefinedFunction: .streamExpression, .typeMismatch: .streamExpression, .grouping: .streamExpression, .invalidValue: .streamExpression,
        .outOfRange: .streamExpression, .invalidOption: .streamConfiguration, .notSupported: .streamNotSupported, .undefinedRelation: .streamUndefined,
        .undefinedObject: .streamUndefined, .duplicateObject: .streamDuplicate, .duplicateRelation: .streamDuplicate,
    ]

    /// The same error as a statement of streams is refused with it.
    public var inStreams: LeibrixError {
        guard let code = Self.ofStreams[code] else { return self }
        var error = LeibrixError(code, message, detail: detail, hint: hint, position: position, sqlState: sqlState)
        if let subject { error = error.about(subject) }
        return error
    }
}
