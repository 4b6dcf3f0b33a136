package import Base
internal import Catalog
internal import Columnar
package import DuckDBKit

extension TypeDefinition {
    private static func macro(_ engineName: String) -> String { sqlIdentifier("lbx_domain_" + engineName) }

    /// The name of the macro that checks a value; nil where there is nothing to look at.
    package var checkingMacro: String? {
        domain.map { $0.isNotNull || !$0.checks.isEmpty } == true ? Self.macro(qualifiedName) : nil
    }

    /// The same for the elements of an array.
    package var elementsMacro: String? { checkingMacro.map { _ in Self.macro("elements " + qualifiedName) } }

    /// Of a domain with what it inherits.
    package func announce(to connection: Connection) throws(LeibrixError) {
        for name in engineNames {
            try connection.makeSystemType(name, storedType)
            guard let fitting = domain?.fitting else {
                try connection.makeDialectMacro(castMacro(Self.macro(name)))
                continue
            }
            let checked = Self.macro("checked " + name)
            try connection.makeDialectMacro(castMacro(checked))
            try connection.makeDialectMacro(
                "CREATE OR REPLACE MACRO \(Self.macro(name))(\"value\") AS \(checkingMacro == nil ? "" : checked)(\(fitting))"
            )
        }
        for name in engineNames { try connection.makeDialectMacro(arrayCastMacro(Self.macro("elements " + name))) }
    }

    /// Makes or drops the macro that the dialect puts around every cast to an array of this type.
    private func arrayCastMacro(_ macro: String) -> String {
        let items: String = domain?.length.map { "pg_catalog.lbx_cut_elements(items, \($0))" } ?? "items"
        let definition: String = "CREATE OR REPLACE MACRO \(macro)(items) AS "
        guard let checkingMacro else { return domain?.length == nil ? "DROP MACRO " + macro : definition + items }
        let elements = if case .list = storedType { items } else { "pg_catalog.lbx_flat(\(items))" }
        let checked: String = "list_transform(\(elements), lambda item: \(checkingMacro)(item))"
        return definition + "CASE WHEN len(\(checked)) >= 0 THEN \(items) END"
    }

    /// Makes or drops that macro, which the dialect puts around every cast to a type of this name.
    private func castMacro(_ macro: String) -> String {
        guard let domain, checkingMacro != nil else { return "DROP MACRO " + macro }
        func failure(_ state: String, _ message: String) -> String {
            "error(\(sqlString("\(ErrorCode.constraint.rawValue)/\(state): \(message)")))"
        }
        let missing =
            domain.isNotNull
            ? ["WHEN \"value\" IS NULL THEN " + failure("23502", "domain \(name) does not allow null values")] : []
        let checks = domain.checks.sorted { $0.name < $1.name }.map { check in
            "WHEN NOT (\(StoredExpression.engineText(check.sql))) THEN "
                + failure("23514", "value for domain \(name) violates check constraint \"\(check.name)\"")
        }
        return
            "CREATE OR REPLACE MACRO \(macro)(\"value\") AS CASE \((missing + checks).joined(separator: " ")) ELSE \"value\" END"
    }
}

extension TypeDefinition.Domain {
    /// Of a text, or of the texts in an array.
    fileprivate var length: Int? {
        guard type == .varchar || type == .list(.varchar), modifier != .anyLength else { return nil }
        return switch modifier {
        case .length(let length)?, .fixedLength(let length)?: length
        default: nil
        }
    }

    /// What a cast makes of a value for the length or precision that the engine's type lacks.
    fileprivate var fitting: String? {
        switch (modifier, type) {
        case (.length(let length)?, .varchar) where modifier != .anyLength: "left(\"value\", \(length))"
        case (.precision(let digits)?, .timestamp), (.precision(let digits)?, .timestampTZ),
            (.precision(let digits)?, .time):
            "lbx_rounded(\"value\", \(digits))"
        case (_, .list): length.map { "pg_catalog.lbx_cut_elements(\"value\", \($0))" }
        default: nil
        }
    }
}
