package import Base
package import Catalog
package import SQLSyntax
package import SessionCore

extension StatementContext {
    /// What a statement would store in the place of `old`, which stays as it is. Throws what the statement would.
    package func preview(_ create: CreateView, _ parsed: ParsedQuery, replacing old: ViewDefinition)
        async throws(LeibrixError) -> ViewDefinition
    {
        try await ViewHandler(self).viewDefinition(create, old.schema, old.name, old, parsed)
    }
}
