// A parameter has the type that its place needs, and is a text where any type would do. A JSON number or boolean keeps
// its own type there, as a constant would:
//
//   greatest($1, $2)   with 9 and 10   compares numbers
//   code = $1          with 7          compares texts, if `code` is one
//   length($1)         with 7          takes the text, since it cannot be planned with a number
internal import Base
internal import Columnar
internal import Doorway
internal import SQLSyntax

enum ParameterTypes {
    /// The statement, and the types that were declared for it.
    static func prepare(_ text: StatementText, for values: [JSON], in session: some DoorSession)
        async throws(LeibrixError) -> (statement: PreparedStatement, types: [DataType?])
    {
        let statement: PreparedStatement = try await session.prepare(text, parameterTypes: [])
        guard statement.parameterTypes.count == values.count else { return (statement, []) }
        let own: [DataType?] = zip(values, statement.parameterTypes).map { value, found in
            if case .array(let items) = value {
                return found == .list(.varchar) ? commonType(of: items).map(DataType.list) : nil
            }
            return found == .varchar ? commonType(of: [value]) : nil
        }
        guard own.contains(where: { $0 != nil }) else { return (statement, []) }
        let sql: SQLText = try SQLText(text.sql)
        let texts: Set<Int> = sql.parametersWithEvidentType
        var declared: [DataType?] = values.map { _ in nil }
        // A group that cannot be planned is halved, until the parameters that must be texts stand alone.
        var groups: [ArraySlice<Int>] = [own.indices.filter { own[$0] != nil && !texts.contains($0 + 1) }[...]]
        for _ in 0..<HTTPLimits.typingAttemptsMax {
            guard let group = groups.popLast(), !group.isEmpty else {
                if declared.allSatisfy({ $0 == nil }) { return (statement, []) }
                return (try await session.prepare(text, parameterTypes: declared), declared)
            }
            var trial: [DataType?] = declared
            for place in group { trial[place] = own[place] }
            do throws(LeibrixError) {
                // A type that is only declared, and does not fit, would fail no earlier than the execution.
                _ = try await session.prepare(StatementText(sql: sql.casting(to: trial)), parameterTypes: trial)
                declared = trial
            } catch {
                guard ["22", "42", "0A"].contains(where: error.sqlState.hasPrefix) else { throw error }
                if group.count > 1 { groups += [group.dropFirst(group.count / 2), group.prefix(group.count / 2)] }
            }
        }
        throw LeibrixError(
            .limitExceeded, "too many numbers or booleans stand where the statement needs texts",
            hint: "Send those parameters as JSON strings.")
    }

    private static func commonType(of values: [JSON]) -> DataType? {
        let types: Set<DataType> = Set(
            values.compactMap { value in
                switch value {
                case .null: nil
                case .bool: .boolean
                case .integer(let number): Int32(exactly: number) == nil ? .bigInt : .integer
                case .decimal, .number: .numeric
                case .string, .array, .object: .varchar
                }
            })
        let numbers: [DataType] = [.numeric, .bigInt, .integer]
        return types == [.boolean] ? .boolean : types.isSubset(of: numbers) ? numbers.first(where: types.contains) : nil
    }
}

extension SQLText {
    /// The text with a cast around each parameter that has a type.
    fileprivate func casting(to types: [DataType?]) -> String {
        func name(of type: DataType) -> String {
            if case .list(let element) = type { return name(of: element) + "[]" }
            return type == .numeric ? "numeric" : type.description
        }
        var (sql, copied): (String, Int) = ("", 0)
        for token in tokens {
            guard let number = parameterNumber(token), types.indices.contains(number - 1), let type = types[number - 1]
            else { continue }
            sql += string(copied..<token.start) + " CAST($\(number) AS \(name(of: type)))"
            copied = token.end
        }
        return sql + string(copied..<bytes.count)
    }

    /// The numbers of parameters that are cast, or tested for equality with something that is no parameter. If such a
    /// one is a text, then not by default. Planning does not show it: the engine would cast the other side to a number.
    fileprivate var parametersWithEvidentType: Set<Int> {
        var found: Set<Int> = []
        // For each open bracket: its place, and the parameters that stand in it by themselves.
        var brackets: [(place: Int, parameters: [Int])] = []
        func visit(_ operand: ClosedRange<Int>, _ parameters: [Int]) {
            if hasEvidentType(operand) {
                found.formUnion(parameters)
            } else if !brackets.isEmpty,
                [.comma, .rightParen, .rightBracket].contains(token(at: operand.upperBound + 1).kind)
            {
                brackets[brackets.count - 1].parameters += parameters
            }
        }
        for (place, current) in tokens.enumerated() {
            if let number = parameterNumber(current) { visit(place...place, [number]) }
            if [.leftParen, .leftBracket].contains(current.kind) { brackets.append((place, [])) }
            guard [.rightParen, .rightBracket].contains(current.kind), let (open, parameters) = brackets.popLast()
            else { continue }
            switch name(token(at: open - 1)) {
            case "nullif", "set_config", "current_setting": found.formUnion(parameters)
            case "any", "all", "some", "array", "row", "unnest": visit(open - 1...place, parameters)
            case nil, "in", "values": visit(open...place, parameters)
            default: break
            }
        }
        return found
    }

    private func hasEvidentType(_ operand: ClosedRange<Int>) -> Bool {
        let (before, after) = (operand.lowerBound - 1, operand.upperBound + 1)
        func isEquality(_ place: Int) -> Bool { ["=", "==", "<>", "!="].contains { isSymbol(token(at: place), $0) } }
        func has(_ words: String..., at place: Int) -> Bool {
            words.enumerated().allSatisfy { isWord(token(at: place + $0.offset), $0.element) }
        }
        // An object's key, or a branch of CASE beside a text.
        if ["->", "->>"].contains(where: { isSymbol(token(at: before), $0) })
            || has("else", at: after) && token(at: after + 1).kind == .string
            || has("else", at: before) && token(at: before - 1).kind == .string
        {
            return true
        }
        if isEquality(before) { return token(at: before - 1).kind != .parameter }
        if isEquality(after) { return token(at: after + 1).kind != .parameter }
        return operand.count == 1 && castType(after: operand.lowerBound) != nil
            || has("in", at: before) || has("in", at: after) || has("not", "in", at: after)
            || has("distinct", "from", at: before - 1) || has("is", "distinct", at: after)
            || has("is", "not", "distinct", at: after) || has("when", at: before) && has("then", at: after)
    }
}
