// What the analyzer finds of parameters beyond PostgreSQL's types.
internal import Catalog

extension QueryAnalyzer {
    // MARK: Nanoseconds

    /// A timestamp parameter that meets a timestamp of nanoseconds is one too. It would be rounded otherwise, and find
    /// other rows than the same literal.
    mutating func keepNanoseconds(_ values: [Typed]) {
        guard values.contains(where: { $0.type?.hasNanoseconds == true }) else { return }
        for value in values {
            guard case .parameter(let number)? = value.untyped, let type = analysis.parameters[number] else { continue }
            analysis.parameters[number] = type.withNanoseconds
        }
    }

    // MARK: Texts

    /// The parameters that have their type from their place, if that type is text. Any other is a text only for want of
    /// a better type, as both are in `greatest($1, $2)`. The engine cannot be asked: it would plan `code = 7` too, and
    /// cast the column.
    package static func textParameters(of statement: StatementSyntax, in namespace: Namespace) -> Set<Int> {
        var analyzer = QueryAnalyzer(namespace: namespace, rules: namespace.rules, isPostgres: true, given: [:])
        analyzer.placedParameters = []
        _ = analyzer.values(of: statement, Scope())
        return analyzer.placedParameters ?? []
    }

    /// Notes that the parameters which these values stand for have their type from their place.
    mutating func notePlaced(_ values: [Typed]) {
        for value in values where !value.openParameters.isEmpty { placedParameters?.formUnion(value.openParameters) }
    }

    /// In a comparison a text on the other side decides. So does, in an equality, one whose type only the engine knows.
    mutating func notePlaced(compared values: [Typed], by name: String) {
        guard placedParameters != nil else { return }
        let isEquality: Bool = name == "=" || name == "<>"
        let others: [Typed] = values.filter { $0.openParameters.isEmpty && !$0.isNull }
        if others.contains(where: { isText($0) || isEquality && $0.text != nil }) {
            notePlaced(values)
        } else if isEquality, others.contains(where: { $0.type == nil }) {
            // The engine gives that type to a parameter, but not to the arguments of `greatest($1, $2)`.
            notePlaced(values.filter { !$0.isChoice })
        }
    }

    /// Of values that meet in one: the parameters whose type is still open afterwards.
    mutating func openParameters(meeting values: [Typed]) -> [Int] {
        guard placedParameters != nil else { return [] }
        let others: [Typed] = values.filter { $0.openParameters.isEmpty && !$0.isNull }
        if others.contains(where: { isText($0) || $0.text.map { Double($0) == nil } == true }) { notePlaced(values) }
        return others.isEmpty ? values.flatMap(\.openParameters) : []
    }

    private func isText(_ value: Typed) -> Bool { value.type.map { rules.category($0.oid) == "S" } ?? false }
}
