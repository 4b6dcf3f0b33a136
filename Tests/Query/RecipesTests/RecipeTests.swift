import Base
import Columnar
import Platform
import QueryChecks
import Testing

@testable import Recipes

private func name(_ number: Int) -> ShapeName { ShapeName(text: "select \(number)", role: "ana", settings: "\u{1}") }

extension RecipeBook {
    fileprivate mutating func run(
        _ number: Int, _ value: Value = .null, ms: Int = 50, isStored: Bool = false, at seconds: Int = 0
    ) {
        add(
            Run(nanos: ms * 1_000_000, readsStoredSubquery: isStored, readsRollup: false),
            Recipe.Sample(sql: "SELECT $1", parameters: [1: Recipe.Parameter(value: value, type: .varchar)]),
            of: name(number).shape, atSeconds: seconds
        ) { (name(number), ["time_zone": "UTC"]) }
    }
}

@Suite struct RecipeBookTests {
    @Test func keepsTwoSamplesAndTheCostWithoutStoredRows() {
        var book = RecipeBook()
        book.run(0, .integer(1), ms: 300)
        #expect(book.worthKeeping(atSeconds: 0).isEmpty)
        for value: Int64 in [2, 3, 3] { book.run(0, .integer(value), ms: 1, isStored: true) }
        let recipe = book.worthKeeping(atSeconds: 0)[0]
        #expect(recipe.samples.map { $0.parameters[1]?.value } == [.integer(2), .integer(3)])
        #expect(recipe.nanos == 300_000_000 && recipe.readsStoredSubquery)
        #expect(book.worthKeeping(atSeconds: RecipeLimits.idleSecondsMax).isEmpty)
    }

    @Test func forgetsStoredRowsOnlyAfterSeveralMisses() {
        var book = RecipeBook()
        book.run(0, isStored: true)
        for _ in 1..<RecipeLimits.missedRunsMax { book.run(0) }
        #expect(book.worthKeeping(atSeconds: 0)[0].readsStoredSubquery)
        book.run(0)
        #expect(!book.worthKeeping(atSeconds: 0)[0].readsStoredSubquery)
    }

    @Test func singleStatementsPushOutNoDashboard() {
        var book = RecipeBook()
        for number in [1, 1, 2, 2, 2] { book.run(number) }
        for number in 10..<1_000 { book.run(number, ms: 9_000, at: number) }
        #expect(book.worthKeeping(atSeconds: 1_000).map(\.name) == [name(2), name(1)])
    }

    @Test func aFullBookTakesANewDashboard() {
        var book = RecipeBook()
        for number in 0..<2 * RecipeLimits.recipesMax { book.run(number / 2) }
        for number in 0..<40 { book.run(1_000 + number % 20, ms: 90) }
        #expect(book.worthKeeping(atSeconds: 0).count { $0.nanos == 90_000_000 } == 20)
    }
}

@Suite struct SharedRecipeTests {
    private func recipes(_ numbers: Range<Int>, runs: Int = 2, _ value: Value = .null, at seconds: Int = 0) -> [Recipe]
    {
        var book = RecipeBook()
        for number in numbers { for _ in 0..<runs { book.run(number, value, ms: 10 + number, at: seconds) } }
        return book.worthKeeping(atSeconds: seconds)
    }

    @Test func aBookAdoptsOnlyWhatIsNewToIt() {
        var book = RecipeBook()
        let (first, later) = (recipes(0..<1)[0], recipes(0..<1, at: 5)[0])
        let adopted = [first, first, later, first].map { book.adopt($0, atSeconds: 5) }
        #expect(adopted == [true, false, true, false])
        let adoptsIdle = book.adopt(recipes(1..<2)[0], atSeconds: RecipeLimits.idleSecondsMax)
        #expect(!adoptsIdle)
    }

    @Test(arguments: [1, 60_000])
    func manySendersFillOneFileAtMost(literalBytes: Int) {
        var received = ReceivedRecipes()
        for sender in 0..<4 {
            let own = recipes(sender * 40..<sender * 40 + 40, .string(String(repeating: "x", count: literalBytes)))
            received.add(ReceivedRecipes.message(own), ranAtHome: false, atSeconds: 0)
        }
        let kept = received.recipes { _, _ in true }
        #expect(kept.count == min(RecipeLimits.recipesMax, RecipeLimits.savedBytesMax / (literalBytes + 300)))
        #expect(kept.first?.name == name(159))
    }

    @Test func anOverflowDoesNotReplaceWhatTheHomeHasLearned() {
        var received = ReceivedRecipes()
        let learned = recipes(0..<1, runs: 9)
        received.add(ReceivedRecipes.message(learned), ranAtHome: true, atSeconds: 0)
        received.add(ReceivedRecipes.message(recipes(0..<1, at: 1)), ranAtHome: false, atSeconds: 1)
        received.add([["shape": 3], "text"], ranAtHome: false, atSeconds: 1)
        #expect(received.recipes { _, ranAtHome in ranAtHome } == learned)
        received.add([], ranAtHome: false, atSeconds: RecipeLimits.idleSecondsMax)
        #expect(received.recipes { _, _ in true }.isEmpty)
    }
}

@Suite final class RecipeFileTests {
    let folder = "/tmp/leibrix-recipes-\(UInt64.random(in: 0 ... .max))"
    var contents = RecipeFile.Contents()

    init() throws {
        var book = RecipeBook()
        let values: [Value] = [
            .null, .boolean(true), .integer(.min), .string("a\n\"é"), .double(-.infinity), .date(-3), .uuid(.max),
            .decimal(-150, width: 9, scale: 2), .timestamp(1), .timestampTZ(2),
            .interval(months: 1, days: 2, micros: 3),
        ]
        book.run(0, .list(values), isStored: true)
        contents.recipes = book.worthKeeping(atSeconds: 0)
        contents.indexes = ["orders": [["column": "id"]]]
        contents.distrusted = [name(1): Distrust(rawValue: 1)]
        contents.isReplaying = true
        try file().write(contents)
    }

    deinit { try? Files.removeTree(folder) }

    func file(tenant: String = "acme", release: String = "1") -> RecipeFile {
        RecipeFile(folder: folder, tenant: tenant, database: "main", release: release)
    }

    @Test func anotherReleaseTrustsAllPlans() throws {
        #expect(try file().read() == contents)
        contents.distrusted = [:]
        #expect(try file(release: "2").read() == contents)
    }

    @Test func refusesForeignAndDamagedFiles() throws {
        #expect(throws: LeibrixError.self) { try self.file(tenant: "other").read() }
        let bytes = try Files.read(file().path)
        for damaged in [[], Array(bytes.dropLast()), bytes.map { $0 == UInt8(ascii: "S") ? $0 + 1 : $0 }] {
            try Files.replace(file().path, with: damaged)
            #expect(throws: LeibrixError.self) { try self.file().read() }
        }
    }
}
