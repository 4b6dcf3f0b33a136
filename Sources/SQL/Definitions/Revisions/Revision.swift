// What it takes to turn a stored object into the one that a definition describes.
internal import Base
package import Catalog
internal import Columnar
internal import DatasetEngine
package import Mirrors
package import SQLSyntax
internal import SessionBasics

package struct Revision: Sendable, Equatable {
    package enum Action: String, Sendable {
        case unchanged, create
        /// In place, and keeping all rows.
        case change
        /// A dataset's new version.
        case reload
        /// CREATE OR REPLACE of a source, stream, sink or materialized view, which begins without its state.
        case restart
        /// DROP, then CREATE.
        case recreate
    }

    package var action: Action
    /// What to run first.
    package var statements: [String]
    /// Whether the definition itself then runs, with OR REPLACE.
    package var replaces: Bool

    package init(_ action: Action, _ statements: [String] = [], replaces: Bool = false) {
        (self.action, self.statements, self.replaces) = (action, statements, replaces)
    }

    package static let unchanged = Revision(.unchanged)
    package static let replacement = Revision(.change, replaces: true)

    static func change(_ statements: [String]) -> Revision {
        statements.isEmpty ? .unchanged : Revision(.change, statements)
    }

    /// The cautious one, where the definitions cannot be compared.
    package init(replacing kind: Definition.Kind) {
        switch kind {
        case .dataset: self.init(.reload, replaces: true)
        case .catalog, .function, .procedure, .policy, .model, .page: self = .replacement
        case _ where kind.isStreaming: self.init(.restart, replaces: true)
        default: self.init(.recreate)
        }
    }

    package init(from old: TenantRecord, to new: TenantRecord) {
        let changes: [SpecOption] = new.options.changes(from: old.options)
        self = .change(changes.isEmpty ? [] : ["ALTER TENANT \(sqlIdentifier(old.name)) SET \(changes.sql)"])
    }

    /// A login whose definition names no password keeps the one that it has.
    package init(from old: UserRecord, to new: UserAttributes, limits: RoleLimits, isPassword: (String) -> Bool) {
        var words: [String] = zip(UserAttributes(old).flags, new.flags).filter { $0.isSet != $1.isSet }
            .map { ($1.isSet ? "" : "NO") + $1.word }
        var wanted: UserAttributes = new
        if new.password == nil, new.canLogIn != true { wanted.password = .some(nil) }
        if let password = wanted.password, !(password.map(isPassword) ?? (old.password == nil)) {
            words += wanted.passwordClause
        }
        let options: [SpecOption] = limits.options.changes(from: old.limits.options)
        if !options.isEmpty { words.append("WITH " + options.sql) }
        let name: String = sqlIdentifierIfNeeded(old.name)
        self = .change(words.isEmpty ? [] : ["ALTER ROLE \(name) \(words.joined(separator: " "))"])
    }

    package init(from old: CatalogSpec, to new: CatalogSpec) {
        let isSame: Bool = [new, new.withURLStyle(replacing: old)].contains(old)
        self = new.type != old.type ? Revision(.recreate) : isSame ? .unchanged : .replacement
    }

    /// A definition that names no dialect keeps the dataset's.
    package init(from stored: DatasetSpec, to wanted: DatasetSpec) {
        var asked: DatasetSpec = wanted
        asked.dialect = wanted.dialect ?? stored.dialect
        if Spelling.isSame(wanted.selection.filter, stored.selection.filter) {
            asked.selection.filter = stored.selection.filter
        }
        let (old, new) = (stored.comparable, asked.comparable)
        let name = DefinitionKey(.dataset, schema: old.qualifiedName.schema, name: old.qualifiedName.name)
        let alter = "ALTER DATASET \(name.sql)"
        let (before, after) = (old.constraintClauses, new.constraintClauses)
        // NULL cannot remove these.
        let defaults: [String: Value] = [
            DatasetSpec.filteredRowsOption: .boolean(false), DatasetSpec.statisticsOption: .boolean(true),
        ]
        let options: [SpecOption] = new.options(after: []).changes(from: old.options(after: [])).map {
            $0.value.isNull ? SpecOption($0.name, defaults[$0.name] ?? .null) : $0
        }
        guard old.source == new.source, !DatasetSpec.needsNewVersion(options) else {
            // A replacement that lists no key keeps the old ones, and likewise its checks.
            let keys: [String] = new.constraints.isEmpty ? old.constraints.map(\.name) : []
            let checks: [String] = new.quality.checks.isEmpty ? old.quality.checks.map(\.name) : []
            let left: [String] = (keys + checks).map { "\(alter) DROP CONSTRAINT \(sqlIdentifierIfNeeded($0))" }
            self.init(.reload, left, replaces: true)
            return
        }
        let drops: [String] = before.filter { old in !after.contains { Self.isSame($0, old) } }
            .map { "\(alter) DROP CONSTRAINT \($0.name)" }
        let additions: [String] = after.filter { new in !before.contains { Self.isSame($0, new) } }
            .map { "\(alter) ADD CONSTRAINT \($0.name) \($0.definition)" }
        self = .change(drops + (options.isEmpty ? [] : ["\(alter) SET \(options.sql)"]) + additions)
    }

    private static func isSame(_ a: (name: String, definition: String), _ b: (name: String, definition: String)) -> Bool
    {
        a.name == b.name && Spelling.isSame(a.definition, b.definition)
    }

    package init(from old: MirrorDefinition, to wanted: MirrorDefinition, name: String) {
        var new: MirrorDefinition = wanted
        for option in MirrorDefinition.keptOptionNames {
            new.fixedOptions[option] = new.fixedOptions[option] ?? old.fixedOptions[option]
            new.alterableOptions[option] = new.alterableOptions[option] ?? old.alterableOptions[option]
        }
        // A source's default schema may be left out.
        let isSameSource: Bool = old.source == new.source || [old.source.first, old.source.last] == new.source
        let columns: [[String]?] = [old, new].map { $0.columns?.map { $0.lowercased() } }
        guard isSameSource, columns[0] == columns[1], Spelling.isSame(old.filter, new.filter),
            old.fixedOptions == new.fixedOptions
        else {
            self.init(.recreate)
            return
        }
        let (before, after) = (old.alterableOptions, new.alterableOptions)
        let changed = MirrorDefinition.defaults.merging(after) { $1 }.filter { before[$0.key] != after[$0.key] }
        self = .change(changed.isEmpty ? [] : ["ALTER MIRROR \(name) SET \(MirrorDefinition.list(changed))"])
    }
}

extension DatasetSpec {
    fileprivate var constraintClauses: [(name: String, definition: String)] {
        constraints.map { key in
            // A preview does not know the columns of a key that is yet to be created.
            let unknown: String = "(\(key.columns.map { _ in sqlIdentifierIfNeeded("") }.joined(separator: ", ")))"
            let excess: Int = key.referencedColumns.first == "" ? unknown.count : 0
            return (sqlIdentifierIfNeeded(key.name), String(key.definition.dropLast(excess)))
        }
            + quality.checks.map { (sqlIdentifierIfNeeded($0.name), $0.definition) }
    }
}
