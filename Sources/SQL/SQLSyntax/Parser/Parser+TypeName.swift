internal import Base

extension Parser {
    /// A type: [schema.]name [(…)] [WITH TIME ZONE] [[]…]. Which types there are is not decided here.
    mutating func typeName() throws(LeibrixError) -> TypeName {
        let first = token
        let start = position
        _ = accept("setof")
        var name = try identifier("a type").name
        var schema: String?
        while token.kind == .dot {
            advance()
            schema = name
            name = try identifier("a type").name
        }
        name = typeWords(after: name)
        var modifiers: [Int] = []
        if name == "interval" {
            modifiers = try intervalFields().map { [Int($0.modifier)] } ?? []
        } else if token.kind == .leftParen {
            modifiers = try typeModifiers()
        }
        if name == "character" || name == "char" || name == "nchar", accept("varying") { name = "character varying" }
        name = zoneWords(after: name)
        var dimensions = try typeDimensions()
        if name.first == "_", EngineWords.elements.contains(String(name.dropFirst())) { (name, dimensions) = (String(name.dropFirst()), dimensions + 1) }
        var type = TypeName(name: name, modifiers: modifiers, dimensions: dimensions, range: first.start..<text.token(at: index - 1).end, position: start)
        type.schema = schema
        return type
    }

    /// What stands behind INTERVAL: [field [TO field]] [(digits)]. nil for nothing.
    mutating func intervalFields() throws(LeibrixError) -> IntervalFields? {
        var words: [String] = []
        while words.count < 2, words.isEmpty || accept("to") {
            guard token.kind == .word, IntervalFields.isField(text.lowered(token)) else {
                if words.isEmpty { break }
                throw unexpected(wanted: "a field of an interval")
            }
            words.append(text.lowered(token))
            advance()
        }
        let digits = token.kind == .leftParen ? try typeModifiers().first : nil
        guard !words.isEmpty || digits != nil else { return nil }
        guard let fields = IntervalFields(words, digits: digits) else {
            throw LeibrixError(
                .syntax, "there is no such interval", hint: "Write YEAR TO MONTH, or fields from DAY to SECOND; SECOND alone has digits.", position: position)
        }
        return fields
    }

    /// The second word of types that have two.
    private mutating func typeWords(after name: String) -> String {
        switch name {
        case "double" where accept("precision"): return "double precision"
        case "character" where accept("varying"), "char" where accept("varying"): return "character varying"
        case "bit" where accept("varying"): return "bit varying"
        case "national":
            guard accept("character") || accept("char") else { return name }
            return accept("varying") ? "character varying" : "character"
        default: return name
        }
    }

    private mutating func zoneWords(after name: String) -> String {
        guard ["timestamp", "time"].contains(name), isAt("with", "time") || isAt("without", "time") else { return name }
        let isWith = isAt("with")
        advance()
        advance()
        _ = accept("zone")
        return isWith ? name + " with time zone" : name
    }

    private mutating func typeModifiers() throws(LeibrixError) -> [Int] {
        let range = try balanced()
        var numbers: [Int] = []
        for (place, token) in text.tokens.enumerated() where token.start >= range.lowerBound && token.end <= range.upperBound && token.kind == .integer {
            numbers.append((Int(text.string(token)) ?? 0) * (text.isSymbol(text.token(at: place - 1), "-") ? -1 : 1))
        }
        return numbers
    }

    private mutating func typeDimensions() throws(LeibrixError) -> Int {
        var dimensions = 0
        while token.kind == .leftBracket {
            advance()
            if token.kind == .integer { advance() }
            try expect(.rightBracket, "]")
            dimensions += 1
            guard dimensions <= SyntaxLimits.dimensionsMax else { throw ArrayText.tooDeep }
        }
        if dimensions == 0, accept("array") {
            dimensions = 1
            if accept(.leftBracket) {
                if token.kind == .integer { advance() }
                try expect(.rightBracket, "]")
            }
        }
        return dimensions
    }
}

extension SQLText {
    /// Of the cast that the text begins with: `::type`, `CAST(… AS type)` or `type 'constant'`.
    public var typeOfCast: TypeName? {
        var parser = Parser(self)
        if parser.accept("cast") {
            parser.advance()
            guard (try? parser.expression(until: ["as"])) != nil else { return nil }
        }
        _ = parser.accept(.cast) || parser.accept("as")
        return try? parser.typeName()
    }

    /// Whether a type of texts with a length is named.
    public var namesLength: Bool {
        zip(tokens, tokens.dropFirst()).contains { word, next in
            next.kind == .leftParen && ["char", "character", "varchar", "varying", "bpchar", "nchar"].contains { isWord(word, $0) }
        }
    }
}
