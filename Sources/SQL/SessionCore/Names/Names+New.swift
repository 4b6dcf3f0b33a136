package import Base
internal import Catalog
internal import Columnar
package import SQLSyntax
internal import TableEngine

extension Names {
    /// Where a new relation goes, and its name. Throws for schemas that are not, or are the system's.
    package func newName(_ name: SQLSyntax.ObjectName, isTemporary: Bool = false) throws(LeibrixError) -> (
        schema: String, name: String
    ) {
        let (written, last) = try split(name)
        if isTemporary || written == temporarySchema { return try temporaryName(name) }
        let schema = written ?? context.searchSchemas.first { !["pg_catalog", "information_schema", "leibrix", temporarySchema].contains($0) }
        guard let schema else {
            throw LeibrixError(.undefinedSchema, "no schema has been selected to create in", hint: "SET search_path, or write schema.name.", position: name.position)
        }
        guard !["pg_catalog", "information_schema", "leibrix"].contains(schema) else {
            throw LeibrixError(
                .permissionDenied, "permission denied for schema \(schema)", hint: "Create it in public, or in a schema of yours.", position: name.position)
        }
        guard context.tableCatalog.hasSchema(schema) else {
            throw LeibrixError(.undefinedSchema, "schema \"\(schema)\" does not exist", hint: "CREATE SCHEMA makes one.", position: name.position)
        }
        try context.privileges.require(.create, onSchema: schema)
        if isDataset(schema: schema, name: last.name) {
            throw LeibrixError(
                .duplicateRelation, "relation \"\(last.name)\" already exists", detail: "It is a dataset.", hint: "Choose another name.", position: name.position)
        }
        if let error = streamInTheWay(schema, last) { throw error }
        return (schema, last.name)
    }

    package var temporarySchema: String { TableCatalog.temporaryPrefix + String(context.sessionNumber) }

    var temporaryIfAny: String? { context.work.hasTemporary && context.tableCatalog.hasSchema(temporarySchema) ? temporarySchema : nil }

    /// The name of a new temporary relation.
    func temporaryName(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> (schema: String, name: String) {
        let (written, last) = try split(name)
        guard written == nil || written == temporarySchema else {
            throw LeibrixError(
                .syntax, "cannot create temporary relation in non-temporary schema", hint: "Leave the schema out.", position: name.position, sqlState: "42P16")
        }
        return (temporarySchema, last.name)
    }
}
