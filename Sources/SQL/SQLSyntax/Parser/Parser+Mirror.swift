internal import Base

extension Parser {
    /// After CREATE MIRROR: [IF NOT EXISTS] name FROM catalog.schema.table
    mutating func createMirror() throws(LeibrixError) -> Statement {
        let exists = try ifNotExists()
        let name = try objectName("a mirror")
        try expect("from")
        let source = try objectName("a table of a catalog")
        try expectEnd()
        return .stream(.mirror(.create(name, source: source, ifNotExists: exists)))
    }

    /// After REFRESH MIRROR: name
    mutating func refreshMirror() throws(LeibrixError) -> Statement {
        let name = try objectName("a mirror")
        try expectEnd()
        return .stream(.mirror(.refresh(name)))
    }

    /// After DROP MIRROR: [IF EXISTS] name [CASCADE]
    mutating func dropMirror() throws(LeibrixError) -> Statement {
        let exists = try ifExists()
        let name = try objectName("a mirror")
        let cascade = cascade()
        try expectEnd()
        return .stream(.mirror(.drop(name, ifExists: exists, cascade: cascade)))
    }
}
