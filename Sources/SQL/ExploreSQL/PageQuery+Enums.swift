// An enum's type has all its labels, also those of other customers' rows. Wherever it meets a text, the engine looks
// that up among them, and so an error or an order would confirm a guess. A visitor's expressions therefore get text:
//
//   SELECT "level", count(*) FROM … WHERE "level" = 'x' GROUP BY 1 ORDER BY 1
//   SELECT "level", count(*) FROM … WHERE CAST("level" AS text) = 'x' GROUP BY 1 ORDER BY 1
//
// It stays an enum only where nothing of the visitor's can meet it, so that lists and published measures keep the order
// of its labels.
internal import Base
internal import SQLSyntax

extension PageQuery {
    /// These return one of their argument's values.
    private static let choosingAggregates: Set<String> = ["min", "max", "percentile_disc"]
    private static let orderOperators: Set<String> = ["<", "<=", ">", ">="]

    func castEnums(_ enums: Set<String>, _ published: PublishedTerms, in edits: inout TextEdits) throws(LeibrixError) {
        guard !enums.isEmpty, let references else { return }
        // Such a name could also mean an item that is called so.
        let uncast: [Reference] = references.values.filter { $0.written.path.count == 1 && !enums.contains($0.field) }
        let otherNames: Set<String> = Set(uncast.map { $0.column.lowercased() })
        for reference in references.values where enums.contains(reference.field) {
            guard !staysEnum(reference, otherNames: otherNames, published) else { continue }
            try refuseOrder(of: reference)
            let written: RestrictedParser.ColumnReference = reference.written
            let needsName: Bool = term(at: written.places).map { $0.kind == .item && $0.alias == nil } ?? false
            let name: String = needsName ? " AS " + sqlIdentifier(reference.column) : ""
            edits.replace(written.range, " CAST(\(parser.text.string(written.range)) AS text)\(name) ")
        }
    }

    private func term(at places: Range<Int>) -> RestrictedParser.Term? { parser.terms.first { $0.places == places } }

    private func staysEnum(_ reference: Reference, otherNames: Set<String>, _ published: PublishedTerms) -> Bool {
        let text: SQLText = parser.text
        func isOnlyShown(_ item: RestrictedParser.Term?, named name: String) -> Bool {
            guard let item, item.kind == .item, parser.queries == 1 else { return false }
            return !otherNames.contains((item.alias ?? name).lowercased())
        }
        let places: Range<Int> = reference.written.places
        if let whole = term(at: places) { return whole.kind != .item || isOnlyShown(whole, named: reference.column) }
        // The key of a join.
        if reference.written.isPlain { return true }
        guard let call = aggregate(around: places), isPlain(call: call) || published.has(call: call, of: self) else {
            return false
        }
        let function: String = text.lowered(text.tokens[call.lowerBound])
        guard Self.choosingAggregates.contains(function) else { return true }
        if isOrdered(places) || isOnlyShown(term(at: call), named: function) { return true }
        guard let item = parser.terms.first(where: { $0.kind == .item && $0.places.overlaps(call) }),
            published.has(measure: item.places, of: self)
        else { return false }
        // Without an alias, the engine names an item after one of its words.
        let words: [String] = item.places.compactMap { text.name(text.tokens[$0]) }
        return isOrdered(call) || words.allSatisfy { isOnlyShown(item, named: $0) }
    }

    private func aggregate(around places: Range<Int>) -> Range<Int>? {
        parser.aggregates.first { $0.overlaps(places) }
    }

    /// Whether these tokens are an operand of a comparison that needs an order.
    private func isOrdered(_ places: Range<Int>) -> Bool {
        let text: SQLText = parser.text
        let end: Int = places.upperBound + (text.isWord(text.token(at: places.upperBound), "not") ? 1 : 0)
        let neighbours: [Token] = [text.token(at: places.lowerBound - 1), text.token(at: end)]
        return neighbours.contains { token in
            text.isWord(token, "between") || token.kind == .symbol && Self.orderOperators.contains(text.string(token))
        }
    }

    /// As texts the labels would have another order, and so the answer would be wrong.
    private func refuseOrder(of reference: Reference) throws(LeibrixError) {
        let places: Range<Int> = reference.written.places
        var isCompared: Bool = isOrdered(places)
        if let call = aggregate(around: places), isPlain(call: call), isOrdered(call) { isCompared = true }
        guard isCompared else { return }
        throw LeibrixError(
            .permissionDenied, "this token may only read its page: the enum \"\(reference.field)\" has no order for it",
            hint: "List the wanted labels with IN, or put the comparison into a measure of the page.")
    }
}
