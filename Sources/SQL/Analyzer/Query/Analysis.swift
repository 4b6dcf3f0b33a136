package import Base
package import SQLSyntax

/// What a statement means, as far as types decide it. What the analyzer has no rules for is left out, and so is all that depends on it.
package struct Analysis: Sendable {
    /// Those of a query, or of RETURNING; nil where not even their number is known.
    package var columns: [AnalyzedColumn]?
    /// What their places make of parameters that the client has given no type.
    package var parameters: [Int: SQLType] = [:]
    /// Parameters that have their type from the column that they are written to.
    package var assigned: Set<Int> = []
    /// What the engine is to be told in the text, by the tokens' first bytes. Constants have no cast beside a comparison or in an assignment: there the engine
    /// finds the same type, and indexes know the constant.
    package var meanings: [Int: TokenMeaning] = [:]
    /// Those of them that no leniency of the engine's may take the place of.
    package var required: Set<Int> = []
    /// Further meanings, for a statement that cannot be planned without them: names as fields of an unnested struct.
    package var elementFields: [Int: TokenMeaning] = [:]
    /// The first number that stands where a condition belongs: its type's name, and its first byte or -1.
    package var numericCondition: (type: String, position: Int)?
    /// Why the engine would give other rows than PostgreSQL.
    package var refusal: LeibrixError?

    package init(columns: [AnalyzedColumn]? = nil) { self.columns = columns }

    /// For a query whose rows are stored or read by another.
    package mutating func forgetShownPadding() {
        for case (let position, .padded(_, isOnlyShown: true)) in meanings {
            meanings[position] = nil
            required.remove(position)
        }
    }
}

package struct AnalyzedColumn: Sendable, Equatable {
    /// A relation's own column, perhaps through subqueries.
    package struct Origin: Sendable, Equatable {
        package var relation: UInt32
        package var attribute: Int16
        /// Whether its type says more than how it is stored: a length, a user's type.
        package var isDeclared: Bool
    }

    /// nil for a reference that was not found.
    package var name: String?
    package var type: SQLType?
    package var origin: Origin?
    /// Of a column that FROM gives: what its relation is called there.
    var owner: String?
    /// Of one that USING makes of two types: the common one. The engine would take that of one side.
    var cast: String?
    /// Of one whose relation has another before it that differs in capitals alone.
    var engineName: String?
    /// See `Typed.openParameters`.
    var openParameters: [Int] = []

    package init(name: String?, type: SQLType? = nil) { (self.name, self.type) = (name, type) }

    /// The column of a relation, counted from 0.
    package init(_ name: String, _ type: SQLType?, of relation: UInt32, at place: Int, isDeclared: Bool) {
        self.init(name: name, type: type)
        origin = Origin(relation: relation, attribute: Int16(clamping: place + 1), isDeclared: isDeclared)
    }

    /// Without the type of what is computed, which is the engine's there.
    package var inDuckDB: AnalyzedColumn { origin != nil || type?.oid == PostgresOID.unknown ? self : AnalyzedColumn(name: name) }

    /// What an expression's column is called when nothing in it has a name.
    static let unnamed = "?column?"
}
