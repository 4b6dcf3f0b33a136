// A comparison with a char(n) ignores trailing blanks, unless the other side is of type text. A char(n) is stored
// without them, so only the other operands are trimmed, and scans still filter by the bare column:
//
//   mode = 'air   '    ->  mode = 'air'
//   mode IN ($1, tag)  ->  mode IN (rtrim($1, ' '), rtrim(tag, ' '))
internal import Catalog
internal import SQLSyntax

extension QueryAnalyzer {
    /// How the operands after the first are written.
    enum ComparedOperands {
        case values
        /// The items of IN, of which several that are no columns get the first operand's type.
        case list
        /// An array, whose value stands for an element.
        case array
    }

    /// The first operand is compared with each of the others.
    mutating func ignoreBlanks(
        _ operands: [ExpressionSyntax], _ values: [Typed], at position: Int, as others: ComparedOperands = .values
    ) {
        let hasArray: Bool = others == .array
        if values.dropFirst().contains(where: { mixesCitext(values[0].type, $0.type) }) {
            compareCitextAsText(values, at: operands.map(\.castPosition), hasArray: hasArray)
        }
        func isChar(_ value: Typed) -> Bool { value.type?.oid == PostgresOID.bpchar }
        guard position >= 0, isChar(values[0]) || values.dropFirst().allSatisfy(isChar),
            let char = values.firstIndex(where: isChar)
        else { return }
        var texts: [Int] = operands.indices.filter { Self.mayEndWithBlanks(operands[$0], values[$0]) }
        var places: Set<Int> = []
        if others == .list, char == 0, values.dropFirst().count(where: { $0.reference == nil }) > 1 {
            (places, texts) = (Set(texts), [])
        }
        // The engine knows a table's char(n), and trims any constant or parameter beside it without losing the index.
        // Those of type text must keep their blanks.
        var isTrimmedByEngine: Bool = values[char].origin.map { namespace.isTable($0.relation) } ?? false
        if !texts.isEmpty, !hasArray, isTrimmedByEngine || values[char].origin == nil,
            writeCast(to: Self.untrimmedType, at: operands[char].castPosition)
        {
            isTrimmedByEngine = false
        }
        for place in operands.indices {
            let isArray: Bool = hasArray && place > 0
            let isTrimmed: Bool =
                switch operands[place].kind {
                case .string(let text): isArray ? text.utf8.contains(0x20) : text.utf8.last == 0x20
                // A client's varchar is not told apart from its text.
                case .parameter:
                    (isArray || !isTrimmedByEngine)
                        && values[place].type.map { rules.category($0.oid) == "S" || $0.oid == PostgresOID.unknown }
                            ?? true
                case .cast where isChar(values[place]): (values[place].type?.modifier ?? -1) < 0
                case .other: false
                default: values[place].type?.oid == PostgresOID.varchar
                }
            if isTrimmed { places.insert(place) }
        }
        if !places.isEmpty { require(.trimmed(operands: places), at: position) }
    }

    /// Whether it is a computed value of type text, other than a constant without trailing blanks.
    private static func mayEndWithBlanks(_ operand: ExpressionSyntax, _ value: Typed) -> Bool {
        guard value.type?.oid == PostgresOID.text else { return false }
        switch operand.kind {
        case .column, .parameter, .string, .other: return false
        case .cast(let inner, _): return if case .string(let text) = inner.kind { text.utf8.last == 0x20 } else { true }
        default: return true
        }
    }

    /// A char(n) that is cast to it no longer has the engine trim what it is compared with.
    package static let untrimmedType: String = "varchar"

    /// A cast to it removes trailing blanks, and nothing else.
    static let trimmingType: String = "lbx_char(\(AnalysisLimits.lengthMax))"

    /// For values that meet a char(n) in COALESCE, CASE, UNION and the like. They become such values, which have no
    /// trailing blanks here, so that they group and compare with it.
    mutating func trimBlanks(of values: [Typed]) {
        for value in values {
            let isText: Bool = value.type?.oid == PostgresOID.varchar || value.type?.oid == PostgresOID.text
            if isText, let start = value.computed, analysis.meanings[start] == nil {
                require(.trimmed(operands: []), at: start)
                continue
            }
            let position: Int? =
                if case .text(let start)? = value.untyped { start } else {
                    value.parameter ?? (isText ? value.reference : nil)
                }
            guard let position, analysis.meanings[position] == nil else { continue }
            require(.cast(Self.trimmingType), at: position)
        }
    }
}

extension QuerySyntax {
    /// Of a SELECT whose list has one expression.
    var onlyItem: ExpressionSyntax? {
        guard case .select(let select) = body, select.targets.count == 1 else { return nil }
        if case .star = select.targets[0].value.kind { return nil }
        return select.targets[0].value
    }
}

extension ExpressionSyntax {
    /// With the operands trimmed or padded that the analyzer has noted.
    func trimmed(by meanings: [Int: TokenMeaning]) -> ExpressionSyntax {
        if case .padded(let lengths, _)? = meanings[position] { return padded(to: lengths) }
        guard case .trimmed(let places)? = meanings[position] else { return self }
        if places.isEmpty { return ExpressionSyntax(kind: kind).withoutTrailingBlanks }
        func operand(_ value: ExpressionSyntax, _ place: Int) -> ExpressionSyntax {
            places.contains(place) ? value.withoutTrailingBlanks : value
        }
        func others(_ values: [ExpressionSyntax]) -> [ExpressionSyntax] {
            values.enumerated().map { operand($1, $0 + 1) }
        }
        var made = self
        switch kind {
        case .operation(let name, let left, let right):
            made.kind = .operation(name, operand(left, 0), operand(right, 1))
        case .nullIf(let left, let right): made.kind = .nullIf(operand(left, 0), operand(right, 1))
        case .distinct(let left, let right, let isNegated):
            made.kind = .distinct(operand(left, 0), operand(right, 1), isNegated: isNegated)
        case .among(let left, let items, let isNegated):
            made.kind = .among(operand(left, 0), others(items), isNegated: isNegated)
        case .between(let left, let bounds, let isNegated, let isSymmetric):
            made.kind = .between(operand(left, 0), others(bounds), isNegated: isNegated, isSymmetric: isSymmetric)
        case .quantified(let name, let left, let array, let isAll):
            let texts = ExpressionSyntax(kind: .cast(array, TypeSyntax(names: ["_text"])))
            let items = places.contains(1) ? ExpressionSyntax(kind: .call(["lbx_trimmed_items"], [texts])) : array
            made.kind = .quantified(name, operand(left, 0), items, isAll: isAll)
        case .cases(let subject?, let branches, let otherwise):
            let tests = zip(others(branches.map(\.condition)), branches).map { (condition: $0, value: $1.value) }
            made.kind = .cases(subject: operand(subject, 0), tests, otherwise: otherwise)
        case .subquery(.compared(let left, let name, let isAll), var query):
            if places.contains(1), case .select(var select) = query.body {
                select.targets[0].value = select.targets[0].value.withoutTrailingBlanks
                query.body = .select(select)
            }
            made.kind = .subquery(.compared(operand(left, 0), by: name, isAll: isAll), query)
        default: break
        }
        return made
    }

    private var withoutTrailingBlanks: ExpressionSyntax {
        guard case .string(let text) = kind else {
            return ExpressionSyntax(kind: .call(["rtrim"], [self, ExpressionSyntax(kind: .string(" "))]))
        }
        var bytes = text.utf8[...]
        while bytes.last == 0x20 { bytes = bytes.dropLast() }
        return ExpressionSyntax(kind: .string(String(Substring(bytes))), position: position)
    }
}
