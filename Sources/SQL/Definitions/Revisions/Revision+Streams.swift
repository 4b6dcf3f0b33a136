internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionBasics
internal import StreamEngine
package import StreamHost

extension Revision {
    /// `statements` are a CREATE and its ALTER statements, and `made` is what the CREATE would make, if that is known.
    /// New secrets, and ALTER statements behind those that the object has had, keep its state.
    package init(from old: StreamObject, to statements: [String], made: StreamObject?) {
        let stored: [[String]] = old.statements.map(Self.words)
        let isContinued: Bool = statements.map(Self.words).starts(with: stored)
        guard isContinued || statements.count == 1 && made.map(old.hasDefinition) == true else {
            self.init(replacing: .stream)
            return
        }
        let done: Int = isContinued ? stored.count : 1
        let secrets = statements.prefix(done).reduce(into: [:]) { $0.merge(StreamObject.secrets(in: $1)) { $1 } }
        let changed: [SpecOption] = secrets.sorted { $0.key < $1.key }.map { SpecOption($0.key, .string($0.value)) }
            .filter { new in !old.options.contains { $0.name == new.name && $0.value == new.value } }
        let isAlterable: Bool =
            old.kind == .source || changed.allSatisfy { old.kind == .sink && SinkOptions.isCredential($0.name) }
        guard isAlterable else {
            self.init(replacing: .stream)
            return
        }
        let rotation = "ALTER \(old.kind.rawValue) \(sqlIdentifierIfNeeded(old.name)) SET \(changed.sql)"
        self = .change((changed.isEmpty ? [] : [rotation]) + statements.dropFirst(done))
    }

    private static func words(_ statement: String) -> [String] {
        guard let hidden = try? SQLText(SQLText(statement).withoutSecrets) else { return [statement] }
        return Spelling.words(hidden.creating(orReplace: false))
    }
}

extension StreamObject {
    /// Apart from the values of secrets.
    fileprivate func hasDefinition(of other: StreamObject) -> Bool {
        func values(_ options: [SpecOption]) -> [String: Value] {
            options.reduce(into: [:]) { values, option in
                let text: String? = option.value.plainText
                let isHidden: Bool = SpecOption.isSecret(option.name) && text?.contains("${") != true
                values[option.name] = isHidden ? .null : text.map { .string($0) } ?? option.value
            }
        }
        let hasColumns: Bool = kind == .source || kind == .lookup
        return kind == other.kind && (!hasColumns || columns == other.columns) && Spelling.isSame(query, other.query)
            && (eventTime, rules, key, sharding) == (other.eventTime, other.rules, other.key, other.sharding)
            && (emit, latenessMicros, stateTTLMicros) == (other.emit, other.latenessMicros, other.stateTTLMicros)
            && (lateName, input, table) == (other.lateName, other.input, other.table)
            && (connector, format) == (other.connector, other.format) && values(options) == values(other.options)
    }
}
