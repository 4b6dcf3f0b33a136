package import Base
internal import Catalog
package import SQLSyntax
internal import SessionBasics

extension Definition {
    /// The object that a CREATE statement makes; nil for any other statement. The default tenant's is ALTER TENANT.
    package init?(created statement: Statement) throws(LeibrixError) {
        switch statement {
        case .administration(let statement): try self.init(created: statement)
        case .table(.createSchema(let name, _, let owner, let elements)) where elements.isEmpty:
            self.init(.schema, name: name.name)
            self.owner = owner?.name
        case .table(.createView(let create)) where !create.isTemporary: self.init(.view, named: create.name)
        case .table(.createFunction(let create)):
            let modes: [String] = create.isProcedure ? ["i", "b", "v", "o"] : ["i", "b", "v"]
            let types: [String] = create.parameters.filter { modes.contains($0.mode) }.map(\.type)
            self.init(create.isProcedure ? .procedure : .function, DefinitionKey(function: create.name, types))
        case .table(.createIndex(let create)):
            guard let name = create.name else {
                throw LeibrixError(.invalidName, "an index needs a name here", hint: "Write CREATE INDEX name ON ….")
            }
            let relation = DefinitionKey(.table, create.table)
            self.init(.index, schema: relation.schema, name: name.name)
            parent = relation
        case .stream(.createSource(let create)): self.init(.source, named: create.name)
        case .stream(.createLookup(let create)): self.init(.lookupTable, named: create.name)
        case .stream(.createSink(let create)): self.init(.sink, named: create.name)
        case .stream(.createStream(let create)):
            self.init(create.isView ? .materializedView : .stream, named: create.name)
        case .stream(.mirror(.create(let name, _, _, _))): self.init(.mirror, named: name)
        default: return nil
        }
    }

    private init?(created statement: AdministrationStatement) throws(LeibrixError) {
        switch statement {
        case .createTenant(let name, _, _): self.init(.tenant, name: name.name)
        case .alterTenant(let name, _) where name.name == TenantRecord.defaultName: self.init(.tenant, name: name.name)
        case .createUser(let name, _, _, _): self.init(.role, name: name.name)
        case .createCatalog(let name, _, _), .dataset(.replaceCatalog(let name, _)):
            self.init(.catalog, name: name.name)
        case .createDataset(let create), .dataset(.replace(let create)): self.init(.dataset, named: create.name)
        case .rollup(let rollup):
            guard let definition = rollup.definition else { return nil }
            self.init(.rollup, name: rollup.name.name)
            parent = DefinitionKey(.dataset, definition.dataset)
        case .policy(let policy):
            guard case .create(let name, _) = policy.action else { return nil }
            self.init(.policy, DefinitionKey(.policy, policy.relation, detail: name))
            parent = DefinitionKey(.table, policy.relation)
        case .saved(let saved) where saved.content != nil:
            if saved.isModel {
                self.init(.model, named: saved.name)
            } else {
                self.init(.page, name: saved.name.last.name)
            }
        default: return nil
        }
    }

    private init(_ kind: Kind, named name: SQLSyntax.ObjectName) { self.init(kind, DefinitionKey(kind, name)) }

    /// The value of ALTER ROLE … SET, as `settings` has it.
    package static func settingValue(_ name: String, _ values: [String]) -> String {
        guard values.count > 1 || isList(setting: name) else { return sqlString(values.joined()) }
        return values.map { sqlIdentifierIfNeeded($0) }.joined(separator: ", ")
    }

    static func isList(setting name: String) -> Bool { SettingDefinition.table[name]?.isList == true }
}

extension DefinitionKey {
    package init(function name: SQLSyntax.ObjectName, _ types: [String]) {
        self.init(.function, name, detail: Self.signature(types))
    }

    static func signature(_ types: [String]) -> String { types.map(Spelling.type).joined(separator: ", ") }
}
