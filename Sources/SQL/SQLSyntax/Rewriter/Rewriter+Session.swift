internal import Base

extension Rewriter {
    private static let namesLongest = 33

    /// Replaces a session function whose name is at `name`, from the token `first` on (its schema, or itself).
    mutating func rewriteSession(from first: Int, nameAt name: Int) throws(LeibrixError) -> Bool {
        let token = token(at: name)
        guard token.kind == .word, token.end - token.start <= Rewriter.namesLongest else { return false }
        let word = text.lowered(token)
        let alias = { (rewriter: Rewriter, end: Int) -> String? in
            rewriter.isItemStart(first) && rewriter.isItemEnd(end) ? word : nil
        }
        if kind(name + 1) == .leftParen {
            let end = afterBracket(name + 1)
            if EngineWords.servedCalls.contains(word) { return rewriteSequence(word, from: first, nameAt: name, end: end) }
            if let reference = EngineWords.sessionCalls[word], kind(name + 2) == .rightParen {
                replace(first, end, with: reference, alias: alias(self, end))
                return true
            }
            if EngineWords.withSearchPath.contains(word) {
                replace(first, name + 2, with: word + "(")
                pieces.append(.session(.searchPath, alias: nil, origin: text.token(at: name + 1).start))
                pieces.append(.replacement(", ", origin: text.token(at: name + 1).start))
                selectLists.append(false)
                return true
            }
            if rewritePrivilege(word, from: first, nameAt: name) { return true }
            guard EngineWords.settingCalls.contains(word) else { return false }
            guard let reference = try sessionCall(word, name: name, end: end) else {
                // The session is asked while the statement runs.
                if alias(self, end) != nil { closeWith(" AS \(word)", at: end) }
                replace(first, name + 1, with: "lbx_" + word)
                return true
            }
            replace(first, end, with: reference, alias: alias(self, end))
            return true
        }
        if word == "user", readsRelations { return false }
        guard let reference = EngineWords.sessionValues[word], !isWord(first - 1, "as"), kind(name + 1) != .dot else { return false }
        replace(first, name + 1, with: reference, alias: alias(self, name + 1))
        return true
    }

    /// Relations may have a column of the name user.
    private var readsRelations: Bool { text.tokens.contains { text.isWord($0, "from") } }

    /// A text that names a relation: 'x'::regclass, CAST('x' AS regclass), to_regclass('x').
    mutating func rewriteRelationName(_ token: Token) -> Bool {
        var type = index + 2
        if isWord(type, "pg_catalog"), kind(type + 1) == .dot { type += 2 }
        let isCast = kind(index + 1) == .cast || isWord(index + 1, "as") && isWord(index - 2, "cast")
        let isNamed = isCast && isWord(type, "regclass") && kind(type + 1) != .leftBracket
        let isArgument = kind(index - 1) == .leftParen && kind(index - 2) == .word && EngineWords.ofRelations.contains(text.lowered(self.token(at: index - 2)))
        guard isNamed || isArgument && (kind(index + 1) == .comma || kind(index + 1) == .rightParen), let name = text.stringValue(token) else { return false }
        replace(index, index + 1, with: .relation(name), alias: nil)
        return true
    }

    /// Replaces a relation whose rows only the session knows, where it is an item of FROM.
    mutating func rewriteSessionRelation(from first: Int, nameAt name: Int) -> Bool {
        guard let word = text.name(token(at: name)), let reference = EngineWords.sessionRelations[word] else { return false }
        let isItem = isWord(first - 1, "from") || isWord(first - 1, "join") || (kind(first - 1) == .comma && !selectLists[selectLists.count - 1])
        guard isItem, kind(name + 1) != .dot, kind(name + 1) != .leftParen else { return false }
        let next = token(at: name + 1)
        let isNamed = isWord(name + 1, "as") || next.kind == .quotedWord || (next.kind == .word && !Rewriter.afterFunction.contains(text.lowered(next)))
        replace(first, name + 1, with: reference, alias: isNamed ? nil : word)
        return true
    }

    /// nextval('s'::regclass) -> the server's function, called with the session and the name.
    private mutating func rewriteSequence(_ word: String, from first: Int, nameAt name: Int, end: Int) -> Bool {
        let isItem = isItemStart(first) && isItemEnd(end)
        replace(first, name + 2, with: .sequence(word), alias: nil)
        if isItem { pending.append((end, " AS \(word)")) }
        if token(at: index).isString, kind(index + 1) == .cast {
            var last = index + 2
            if isWord(last, "pg_catalog"), kind(last + 1) == .dot { last += 2 }
            if isWord(last, "regclass") || isWord(last, "text") {
                index += 1
                replace(index, last + 1, with: "")
            }
        }
        // The bracket that was replaced is still to be counted.
        selectLists.append(false)
        return true
    }

    /// has_table_privilege(table, privilege) -> has_table_privilege(user, table, privilege)
    private mutating func rewritePrivilege(_ word: String, from first: Int, nameAt name: Int) -> Bool {
        guard EngineWords.asksOfUser(word, count: commas(name + 1).count + 1) else { return false }
        replace(first, name + 2, with: word + "(")
        pieces.append(.session(.currentUser, alias: nil, origin: text.token(at: name + 1).start))
        pieces.append(.replacement(", ", origin: text.token(at: name + 1).start))
        selectLists.append(false)
        return true
    }

    /// nil where the call is made while the statement runs.
    private mutating func sessionCall(_ word: String, name: Int, end: Int) throws(LeibrixError) -> SessionReference? {
        let count = kind(name + 2) == .rightParen ? 0 : commas(name + 1).count + 1
        do throws(LeibrixError) {
            return try EngineWords.setting(
                word, count: count, constants: constantArguments(from: name + 2, to: end - 1) ?? [],
                isDeferred: defersSettingCalls)
        } catch {
            var error = error
            error.position = text.position(token(at: name))
            throw error
        }
    }

    /// Strings, numbers, true, false and $n, each perhaps cast to a type; nil where there is anything else.
    private func constantArguments(from first: Int, to end: Int) -> [SessionReference.Argument]? {
        var arguments: [SessionReference.Argument] = []
        var index = first
        while index < end {
            let token = token(at: index)
            if let number = text.parameterNumber(token) {
                arguments.append(.parameter(number))
            } else if let value = text.stringValue(token) {
                arguments.append(.text(value))
            } else if token.kind == .word, ["true", "false"].contains(text.lowered(token)) {
                arguments.append(.text(text.lowered(token)))
            } else if token.kind == .integer {
                arguments.append(.text(text.string(token)))
            } else {
                return nil
            }
            index += 1
            while kind(index) == .cast { index += 2 }
            guard index >= end || kind(index) == .comma else { return nil }
            index += 1
        }
        return arguments
    }
}
