internal import Base
internal import Catalog
internal import ControlStore
internal import ExploreSQL
internal import SQLSyntax
internal import SessionCore
internal import Workspace

/// CREATE OR REPLACE and DROP of Explore's models and pages. Neither publishes a page.
struct SavedItemHandler: StatementWork {
    let context: StatementContext

    /// Returns a notice with the effects on published pages.
    func perform(_ statement: SavedStatement) async throws(LeibrixError) -> LeibrixError? {
        let items = SavedItems(store: context.server.principals.store, user: context.user)
        let name: String = statement.name.last.name
        let effects: [String]
        if statement.isModel {
            let model: String? = try statement.content.map { (text) throws(LeibrixError) in
                try ModelFile(try JSON.parse(text)).json.text()
            }
            if model != nil { try requireRelation(statement.name) }
            let schema: String = statement.name.parts.dropLast().first?.name ?? TableCatalog.publicSchema
            let relation: String = RelationName(schema: schema, name: name).sql
            effects = try await context.takeTurn { () throws(LeibrixError) in
                try items.setModel(of: relation, to: model, ownsRelation: false)
            }
        } else {
            effects = try await context.takeTurn { () throws(LeibrixError) -> [String] in
                guard let content = statement.content else {
                    try items.delete(.page, name: name)
                    return []
                }
                _ = try items.savePage(name: name, content: content, replaces: true, publishing: nil)
                let isPublished: Bool = try items.publication(of: name) != nil
                return isPublished ? ["visitors keep the published version of page \"\(name)\""] : []
            }
        }
        return effects.isEmpty ? nil : LeibrixError(.notSupported, effects.joined(separator: "; "), sqlState: "01000")
    }

    private func requireRelation(_ name: SQLSyntax.ObjectName) throws(LeibrixError) {
        guard try context.names.lookup(name) == nil, try context.names.dataset(name) == nil,
            context.names.streamObject(name) == nil
        else { return }
        throw try context.names.missing(name, wanted: "relation")
    }
}
