// Objects that are stored as they were written are compared by their statements.
package import Base
internal import Catalog
package import SQLSyntax

extension Revision {
    /// For a function, policy, index, rollup, schema, model or page.
    package init(from old: Definition, to new: ParsedStatement, isOnDataset: Bool = false) throws(LeibrixError) {
        guard let statement = old.statements.first else {
            self = .unchanged
            return
        }
        let stored = try ParsedStatement(statement)
        let isSame: Bool = Self.meaning(of: stored, isOnDataset) == Self.meaning(of: new, isOnDataset)
        self = isSame ? .unchanged : Revision(replacing: old.kind)
    }

    /// Equal for statements that create equal objects of one name.
    private static func meaning(of parsed: ParsedStatement, _ isOnDataset: Bool) -> [[String]] {
        func words(_ range: Range<Int>?) -> [String] { range.map { Spelling.words(parsed.text.string($0)) } ?? [] }
        switch parsed.statement {
        case .table(.createFunction(let create)):
            return meaning(of: create) + create.parameters.map { words($0.defaultValue) }
        case .table(.createIndex(let create)):
            let flags: [Bool] = [create.isUnique, create.nullsNotDistinct]
            let keys: [[String]] = create.keys.map { key in
                let order: [Bool] = [key.isDescending, key.nullsFirst ?? key.isDescending]
                return [key.column?.name ?? "", key.operatorClass ?? "", "\(order)"] + words(key.expression)
            }
            // Both are the same index here.
            let method: String = create.method == "hash" ? "btree" : create.method
            let head: [String] = [DefinitionKey(.table, create.table).sql, method, "\(flags)"]
            return [head, create.include.map(\.name), words(create.condition)] + keys
        case .administration(.rollup(let rollup)):
            return rollup.definition.map { [[DefinitionKey(.dataset, $0.dataset).sql], Spelling.words($0.query)] } ?? []
        case .administration(.policy(let policy)):
            let roles: [String] = policy.roles.isEmpty ? [PrivilegeGrant.everybody] : policy.roles.map(\.name)
            let command: String = isOnDataset && policy.command == "ALL" ? "SELECT" : policy.command
            return [
                ["\(policy.action)", command], Set(roles).sorted(), Spelling.words(policy.condition ?? ""),
                Spelling.words(policy.check ?? ""),
            ]
        case .administration(.saved(let saved)): return [[saved.content ?? ""]]
        default: return []
        }
    }

    private static func meaning(of create: CreateFunction) -> [[String]] {
        let options: FunctionOptions = create.options
        let outputs: [CreateFunction.Parameter] = create.parameters.filter { !["i", "v"].contains($0.mode) }
        let result: String = outputs.isEmpty ? Spelling.type(create.result ?? "void") : ""
        let flags: [Bool] = [create.returnsSet, options.isStrict == true, options.isDefiner == true]
        let body: [String] = Spelling.words(create.body ?? "")
        return [
            [create.language, result, options.volatility ?? "VOLATILE", "\(flags)"],
            create.parameters.flatMap { [$0.mode, $0.name?.name ?? "", Spelling.type($0.type)] },
            options.settings.filter { !$0.value.isEmpty }.map { "\($0.key) \($0.value)" }.sorted(),
            body.last == ";" ? body.dropLast() : body,
        ]
    }
}
