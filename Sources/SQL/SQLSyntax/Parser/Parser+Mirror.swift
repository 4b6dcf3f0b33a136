internal import Base

extension Parser {
    /// After CREATE MIRROR: [IF NOT EXISTS] name [(columns)] FROM catalog.schema.table [WHERE …] [WITH (…)]
    mutating func createMirror() throws(LeibrixError) -> Statement {
        let exists = try ifNotExists()
        let copy = try datasetDefinition(ifNotExists: exists, of: "mirror")
        return .stream(.mirror(.create(copy.name, source: copy.source, ifNotExists: exists, options: copy.options)))
    }

    /// After ALTER MIRROR: name PAUSE | RESUME | SET (…)
    mutating func alterMirror() throws(LeibrixError) -> Statement {
        let name = try objectName("a mirror")
        if isAt("set") { return .stream(.mirror(.set(name, options: try setOptions()))) }
        return .stream(.mirror(.pause(name, isPaused: try pauseOrResume())))
    }

    /// VERIFY MIRROR name [REPAIR]
    mutating func verifyMirror() throws(LeibrixError) -> Statement {
        advance()
        try expect("mirror")
        let name = try objectName("a mirror")
        let repairs = accept("repair")
        try expectEnd()
        return .stream(.mirror(.verify(name, repairs: repairs)))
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
