package import Base
package import Catalog
package import SQLSyntax
package import SessionCore

extension StatementContext {
    /// What a statement asks for, before its source has been asked.
    package func preview(_ create: CreateDataset) throws(LeibrixError) -> DatasetSpec {
        try DatasetSpec.make(
            tenant: user.tenant, name: try names.createdDataset(create.name).key,
            source: create.source.parts.map(\.name),
            options: try DatasetKeyHandler(context: self).options(of: create, isPreview: true))
    }
}
