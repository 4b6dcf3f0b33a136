// Reads a tenant's files, or what its server has answered, with the server's parser. Objects are read first and all
// other statements then, so the order of the files does not matter.
package import Base
internal import Catalog
package import Definitions
internal import ExploreSQL
internal import SQLSyntax

package struct TenantConfiguration: Sendable {
    /// What reading needs besides the files.
    package struct Context: Sendable {
        var tenant: String
        /// Whose default privileges a statement means without FOR ROLE.
        var user: String
        /// nil reads `${` as it stands.
        var variables: [String: String]?
        /// Whether a variable may be missing.
        var isLenient: Bool
        /// What the server has. Files may grant on it without defining it.
        var existing: [DefinitionKey: Definition] = [:]

        package init(tenant: String, user: String, variables: [String: String]?, isLenient: Bool = false) {
            (self.tenant, self.user, self.variables, self.isLenient) = (tenant, user, variables, isLenient)
        }
    }

    package internal(set) var objects: [DefinitionKey: Definition] = [:]
    /// The file of each object's CREATE, or else of its first statement.
    var paths: [DefinitionKey: String] = [:]
    /// By `Definition.fileKey`.
    var placeholders: [DefinitionKey: [Placeholder]] = [:]

    package init() {}

    /// The server's side.
    package init(_ rows: [DefinitionRow], tenant: String) throws(LeibrixError) {
        var context = Context(tenant: tenant, user: UserRecord.adminName, variables: nil)
        // A tenant that is yet to be created will have it.
        let schema = Definition(.schema, name: TableCatalog.publicSchema)
        context.existing[schema.key] = schema
        for row in rows where [.table, .sequence, .schema, .tenant].contains(row.kind) {
            context.existing[row.key] = Definition(row.kind, row.key)
        }
        try self.init(rows.map { SourceFile(path: "\($0.kind.rawValue) \($0.key).sql", text: $0.text) }, context)
        objects.merge(context.existing) { own, _ in own }
    }

    /// Throws `configuration`, with the file and line.
    package init(_ files: [SourceFile], _ context: Context) throws(LeibrixError) {
        var reader = AttachmentReader(context: context)
        var others: [(Statement, sql: String, SourceFile, offset: Int, [Placeholder])] = []
        for file in files {
            var offset: Int = 0
            do throws(LeibrixError) {
                if let key = file.savedKey { try add(Self.saved(key, file.text), from: file) }
                for split in file.savedKey == nil ? try splitStatements(file.text) : [] {
                    offset = split.offset
                    var (sql, found): (String, [Placeholder]) = (split.sql, [])
                    if let variables = context.variables, sql.utf8.contains(UInt8(ascii: "$")) {
                        (sql, found) = try SQLText(sql).expanding(variables, isLenient: context.isLenient)
                    }
                    let statement: Statement = try ParsedStatement(sql).statement
                    guard var object = try Definition(created: statement) else {
                        others.append((statement, sql, file, offset, found))
                        continue
                    }
                    object.statements = [sql]
                    try reader.complete(&object, createdBy: statement)
                    try add(object, from: file)
                    if !found.isEmpty { placeholders[object.fileKey, default: []] += found }
                }
            } catch { throw Self.located(error, in: file, at: offset, context) }
        }
        for (statement, sql, file, offset, found) in others {
            do throws(LeibrixError) {
                reader.path = file.path
                for key in try reader.read(statement, sql, into: &objects) {
                    if paths[key] == nil { paths[key] = file.path }
                    if !found.isEmpty, let object = objects[key] { placeholders[object.fileKey, default: []] += found }
                }
            } catch { throw Self.located(error, in: file, at: offset, context) }
        }
        reader.finish(&objects)
    }

    private static func saved(_ key: DefinitionKey, _ text: String) throws(LeibrixError) -> Definition {
        let content = String(text.last?.isNewline == true ? text.dropLast() : text[...])
        return Definition(
            saved: key, content: key.family == .model ? try ModelFile(JSON.parse(text)).json.text() : content)
    }

    private mutating func add(_ object: Definition, from file: SourceFile) throws(LeibrixError) {
        if let other = paths.updateValue(file.path, forKey: object.key) {
            throw LeibrixError(.configuration, "\(object.title) is also defined in \(other)", hint: "Keep one of them.")
        }
        objects[object.key] = object
    }

    private static func located(_ error: LeibrixError, in file: SourceFile, at offset: Int, _ context: Context)
        -> LeibrixError
    {
        let line: Int = file.text.unicodeScalars.prefix(offset + (error.position ?? 1) - 1).count { $0 == "\n" } + 1
        return LeibrixError(
            .configuration, error.message, detail: "\(context.tenant)/\(file.path):\(line)", hint: error.hint)
    }
}

extension Definition {
    /// That of the row of SHOW DEFINITIONS, and so of the exported file, that has it.
    var fileKey: DefinitionKey { parent ?? DefinitionKey(kind, schema: key.schema, name: key.name) }
}
