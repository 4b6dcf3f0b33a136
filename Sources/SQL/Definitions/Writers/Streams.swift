internal import Base
package import Catalog
internal import SQLSyntax
package import StreamHost

extension Definition {
    /// With the policies of a materialized view, which have today's names.
    package static func all(of object: StreamObject, _ security: RowSecurity?) -> [Definition] {
        let kind: Kind = Kind(rawValue: object.kind.rawValue.lowercased()) ?? .table
        var own = Definition(kind, schema: TableCatalog.publicSchema, name: object.name)
        // A stream's statement makes the relation of its late rows.
        let isLate: Bool = object.kind == .late
        own.attach(owner: isLate ? nil : object.owner, object.privileges)
        if !isLate { (own.statements, own.comments) = (object.statements, object.comments) }
        let policies: [Definition] = own.attach(security ?? RowSecurity())
        return [own] + policies
    }
}

extension StreamObject {
    /// Its CREATE and its ALTER statements, without those that only gave its secrets other values.
    var statements: [String] {
        guard let split = try? SplitText(text), let first = split.statements.first?.sql else { return [text] }
        var all: [String] = [(try? SQLText(first))?.creating(orReplace: false) ?? first]
        var secrets: Set<String> = Set(Self.secrets(in: first).keys)
        for alteration in split.statements.dropFirst().map(\.sql) {
            let names: [String]? = Self.options(setBy: alteration)?.map(\.name.name)
            if names.map(secrets.isSuperset) != true { all.append(alteration) }
            secrets.formUnion(Self.secrets(in: alteration).keys)
        }
        return all
    }

    private static func options(setBy statement: String) -> [StatementOption]? {
        switch (try? ParsedStatement(statement))?.statement {
        case .stream(.alterSource(_, .set(let options))), .stream(.alterSink(_, let options)): options
        default: nil
        }
    }

    /// The values of a statement's secret options, by their names. A server's variable is no secret.
    static func secrets(in statement: String) -> [String: String] {
        let options: [StatementOption] =
            switch (try? ParsedStatement(statement))?.statement {
            case .stream(.createSource(let create)): create.options + (create.connector?.options ?? [])
            case .stream(.createLookup(let create)): create.options + (create.connector?.options ?? [])
            case .stream(.createSink(let create)):
                if case .connector(let target)? = create.target {
                    create.options + target.options
                } else {
                    create.options
                }
            default: options(setBy: statement) ?? []
            }
        var secrets: [String: String] = [:]
        for option in options where SpecOption.isSecret(option.name.name) {
            if case .string(let text) = option.value, !text.contains("${") { secrets[option.name.name] = text }
        }
        return secrets
    }
}
