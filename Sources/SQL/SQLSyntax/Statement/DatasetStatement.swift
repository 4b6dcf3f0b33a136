/// Statements that explore a catalog, or change a catalog or a dataset in place.
public enum DatasetStatement: Sendable, Hashable {
    public struct Import: Sendable, Hashable {
        /// A catalog, or a namespace in it.
        public var source: ObjectName
        public var limitTo: [ObjectName] = []
        public var except: [ObjectName] = []
        public var schema: Identifier?
        public var options: [StatementOption] = []
    }

    public enum KeyChange: Sendable, Hashable {
        /// A primary key, a foreign key or a check.
        case add(ConstraintSyntax)
        /// Without a name, the primary key.
        case drop(Identifier?, ifExists: Bool)
    }

    case showTables(from: ObjectName)
    case showCreate(ObjectName)
    case importDatasets(Import)
    case importMirrors(Import)
    case alterCatalog(Identifier, options: [StatementOption])
    case replaceCatalog(Identifier, options: [StatementOption])
    case replace(CreateDataset)
    case rename(ObjectName, to: Identifier)
    case move(ObjectName, toSchema: Identifier)
    case changeKey(ObjectName, KeyChange)
    case comment(ObjectName, column: Identifier?, text: String?)

    public var tag: String {
        switch self {
        case .showTables, .showCreate: "SHOW"
        case .importDatasets: "IMPORT DATASETS"
        case .importMirrors: "IMPORT MIRRORS"
        case .alterCatalog: "ALTER CATALOG"
        case .replaceCatalog: "CREATE CATALOG"
        case .replace: "CREATE DATASET"
        case .rename, .move, .changeKey: "ALTER DATASET"
        case .comment: "COMMENT"
        }
    }
}
