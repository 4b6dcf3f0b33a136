// The session runs a function that reads a setting, so a statement that calls one is neither cached nor accelerated.
// In a policy such a call is replaced by the function's body, where the setting becomes a constant:
//
//   customer = current_customer()
//   customer = CAST((current_setting('app.customer')::int) AS INTEGER)
//
// The body reads no column and the arguments are literals, so nothing of it is computed from a row.
internal import Analyzer
internal import Base
package import Catalog
internal import SQLSyntax

package final class SettingFunctions {
    private static let depthMax: Int = 4
    private static let bytesMax: Int = 4_096
    /// They give one value, which follows from their arguments.
    private static let builtIns: Set<String> = [
        "btrim", "concat", "current_setting", "json_extract_path", "json_extract_path_text", "jsonb_extract_path",
        "jsonb_extract_path_text", "left", "length", "lower", "ltrim", "regexp_replace", "regexp_split_to_array",
        "replace", "right", "rtrim", "split_part", "string_to_array", "substr", "substring", "upper",
    ]

    private let catalog: TableCatalog
    private let trustsOwner: (String) -> Bool
    /// A function fails without one of these, while a policy reads NULL. So the bodies may stand in only if all are set.
    package private(set) var requiredSettings: Set<String> = []

    package init(_ catalog: TableCatalog, trustsOwner: @escaping (String) -> Bool) {
        (self.catalog, self.trustsOwner) = (catalog, trustsOwner)
    }

    /// What replaces a call, given the bytes of its name; nil unless the function only wraps the session's values.
    func replacement(ofCall name: Range<Int>, to function: FunctionDefinition, in text: SQLText) -> (
        range: Range<Int>, sql: String
    )? {
        guard let end = text.endOfConstantCall(name), let range = text.valueRange(ofCall: name.lowerBound..<end),
            let sql = body(of: function, text.literals(in: name.upperBound..<end), depth: 0),
            let required = settings(requiredBy: sql)
        else { return nil }
        requiredSettings.formUnion(required)
        return (range, sql)
    }

    private func settings(requiredBy sql: String) -> [String]? {
        guard let text = try? SQLText(sql), let rewritten = try? text.forEngine(), !rewritten.references.isEmpty
        else { return nil }
        var (required, count): ([String], Int) = ([], 0)
        _ = rewritten.assemble { reference in
            if case .currentSetting(.text(let name), let isOptional) = reference {
                count += 1
                if !isOptional { required.append(name.lowercased()) }
            }
            return "NULL"
        }
        // The others have a computed name.
        return count == text.tokens.count(where: { text.name($0) == "current_setting" }) ? required : nil
    }

    private func mayInline(_ function: FunctionDefinition) -> Bool {
        let overloads: Int = catalog.functions.count {
            $0.name == function.name && ($0.schema == function.schema || !$0.isNamesake && !function.isNamesake)
        }
        return function.language == "sql" && !function.isProcedure && !function.givesRows && !function.isPolymorphic
            && !function.returnsVoid && !function.isRestricted && trustsOwner(function.owner) && overloads == 1
            && function.parameters.allSatisfy { $0.mode == .input }
            && function.settings.keys.allSatisfy { $0 == "search_path" }
    }

    private func body(of function: FunctionDefinition, _ literals: [String], depth: Int) -> String? {
        guard depth < Self.depthMax, mayInline(function), literals.count == function.arguments.count,
            function.body.utf8.count <= Self.bytesMax, let written = (try? SQLText(function.body))?.onlySelectItem,
            let bound = try? SQLText(written.substituting(literals, for: function.arguments)),
            let sql = inliningCalls(in: bound, depth: depth),
            ClosedExpression(sql)?.calls.isSubset(of: Self.builtIns) == true
        else { return nil }
        let types: [String] = (function.arguments + [function.result]).map(\.type)
        guard let whole = try? SQLText((types + [sql]).joined(separator: " ")), !namesUserObject(whole) else {
            return nil
        }
        // Inside these, the user and the search path are not the caller's.
        if function.isDefiner || !function.settings.isEmpty, !Self.readsOnlyCustomSettings(sql) { return nil }
        return function.result.cast("(\(sql))")
    }

    private static func readsOnlyCustomSettings(_ sql: String) -> Bool {
        (try? SQLText(sql).forEngine())?.references.allSatisfy { reference in
            if case .currentSetting(.text(let name), _) = reference { name.contains(".") } else { false }
        } == true
    }

    /// Such a name may mean something else in the policy, and a domain has checks.
    private func namesUserObject(_ text: SQLText) -> Bool {
        let names: Set<String> = Set(text.tokens.compactMap { $0.kind == .symbol ? text.string($0) : text.name($0) })
        return catalog.types.contains { names.contains($0.name) }
            || catalog.functions.contains { names.contains($0.name) }
    }

    private func inliningCalls(in text: SQLText, depth: Int) -> String? {
        let names: Set<String> = Set(text.tokens.compactMap { text.name($0) })
        var edits: TextEdits = TextEdits(text)
        for function in catalog.functions where names.contains(function.name) {
            guard catalog.functions.count(where: { $0.name == function.name }) == 1 else { return nil }
            for call in StoredExpression(text.string(0..<text.bytes.count))?.calls(of: function) ?? [] {
                guard let end = text.endOfConstantCall(call),
                    let sql = body(of: function, text.literals(in: call.upperBound..<end), depth: depth + 1)
                else { return nil }
                edits.replace(call.lowerBound..<end, sql)
                if edits.sql.utf8.count > Self.bytesMax { return nil }
            }
        }
        return edits.sql
    }
}

extension SQLText {
    /// What follows SELECT, without an alias and a semicolon.
    fileprivate var onlySelectItem: SQLText? {
        var own: [Token] = tokens.filter { !$0.range.isEmpty }
        if own.last?.kind == .semicolon { own.removeLast() }
        if own.count > 3, isWord(own[own.count - 2], "as"), own[own.count - 1].isName { own.removeLast(2) }
        guard own.count > 1, isWord(own[0], "select"), !own.contains(where: { $0.kind == .semicolon }) else {
            return nil
        }
        return try? SQLText(string(own[1].start..<own[own.count - 1].end))
    }

    fileprivate func literals(in brackets: Range<Int>) -> [String] {
        tokens(in: brackets).filter { ![.leftParen, .rightParen, .comma].contains($0.kind) }.map { string($0) }
    }

    fileprivate func substituting(_ literals: [String], for arguments: [FunctionDefinition.Parameter]) -> String {
        var edits: TextEdits = TextEdits(self)
        for (place, current) in tokens.enumerated() {
            let isType: Bool = place > 0 && (tokens[place - 1].kind == .cast || isWord(tokens[place - 1], "as"))
            let named: Int? = name(current).flatMap { own in arguments.firstIndex { $0.name == own } }
            guard !isType, let index = parameterNumber(current).map({ $0 - 1 }) ?? named,
                literals.indices.contains(index)
            else { continue }
            edits.replace(current.range, arguments[index].cast(literals[index]))
        }
        return edits.sql
    }

    /// The bytes that a value may replace: the call, or all of `= (SELECT call)`. nil where the call may be a relation,
    /// or give a subquery's column its name.
    fileprivate func valueRange(ofCall call: Range<Int>) -> Range<Int>? {
        let (first, next): (Int, Int) = (firstToken(from: call.lowerBound), firstToken(from: call.upperBound))
        guard first > 0, isWord(tokens[first - 1], "select") || tokens[first - 1].kind == .comma else { return call }
        if first > 1, tokens[first - 2].kind == .leftParen, token(at: next).kind == .rightParen {
            let before: Token? = first > 2 ? tokens[first - 3] : nil
            let isOperand: Bool = before.map { $0.kind == .leftParen || isWord($0, "and") || isWord($0, "or") } ?? true
            if before.map({ isSymbol($0, "=") }) == true || isOperand && isSymbol(token(at: next + 1), "=") {
                return tokens[first - 2].start..<tokens[next].end
            }
        }
        return tokens.contains { isWord($0, "from") } ? nil : call
    }
}
