import Base
import ExploreSQL
import Publishing
import Testing
import Visitors

@Suite struct RecordUpdateTests {
    static let start = "from=lines" + PublicationTests.joins

    func model(_ text: String = "{}") throws -> ModelFile { try ModelFile(JSON.parse(text)) }
    func hiding(_ field: String) throws -> ModelFile { try model(#"{"columns": {"\#(field)": {"hidden": true}}}"#) }
    func columns(_ record: Publication) -> [String] {
        (record.summary["columns"]?.array ?? []).compactMap { $0.string }
    }

    func publish(_ more: String, _ model: ModelFile, locked: [String] = ["order.customer"]) throws -> Publication {
        try Publication(
            PageDefinition(Self.start + more), model: model, options: .init(locked: locked), tenant: "t", Shop())
    }

    @Test(arguments: ["margin", "Margin", "margin.net"])
    func aHiddenColumnStaysClosedWhenTheModelShowsItAgain(field: String) throws {
        var record = try publish("&dimension=margin&measure=sum:margin&rank=sum:margin&time=margin", model())
        _ = try record.follow(from: PageModels(model()), to: PageModels(hiding(field)))
        record = try Publication(json: record.json)
        _ = try record.follow(from: PageModels(hiding(field)), to: PageModels(model()))
        #expect(!columns(record).contains("margin"))
        #expect(try record.visibleContent(model()) == Self.start + "&measure=count&dimension=&time=")
    }

    @Test(arguments: [
        ("&dimension=item.name&measure=sum:margin&range=7d", true), ("&dimension=n&measure=avg:n", true),
        ("&dimension=item.cost", false), ("&dimension=margin", false), (#"&in=["order.remark","x"]"#, false),
        (#"&join=["other","public","orders","","n","id"]"#, false), ("", true),
    ])
    func aSaveIsTakenOnlyWithinTheRecord(more: String, isTaken: Bool) throws {
        let before = try publish("&dimension=item.name&measure=sum:margin", hiding("margin"))
        var record = before
        let reason = try record.update(to: PageDefinition(Self.start + more), model: model(), Shop())
        #expect((reason == nil) == isTaken)
        #expect(record.page.content == (isTaken ? Self.start + more : before.page.content))
        #expect(columns(record) == columns(before))
    }

    @Test func aRecordOfFormatOneKeepsItsTilesAndSaysWhatIsHidden() throws {
        let text = """
            {"format": 1, "content": "from=lines&measure=sum:margin", "unfiltered": true, "role": null, "locks": [],
             "relations": [{"schema": "public", "name": "lines", "identity": "1", "protections": [],
                            "columns": [["n", 4, "text"], ["margin", 5, "text"]]}]}
            """
        var (kept, hiddenLater) = (try Publication(json: JSON.parse(text)), try Publication(json: JSON.parse(text)))
        let models = PageModels(try hiding("margin"))
        kept.hide(by: models)
        #expect(columns(kept) == ["n", "margin"] && kept.problem(Shop()) == nil)
        #expect(try kept.review(models).contains { $0.name == "warnings" })
        _ = try hiddenLater.follow(from: PageModels(model()), to: models)
        #expect(columns(hiddenLater) == ["n"])
    }

    @Test func onlyKeysThatNoConstraintKeepsUniqueAreChecked() throws {
        var shop = Shop()
        shop.relations["items"]?.uniqueKeys = [["id"]]
        let record = try publish("", model())
        #expect(record.keyChecks(shop).map { $0.problem } == [#""public"."orders" has several rows with the same id"#])
        #expect(record.keyChecks(shop.protecting("orders")).map { $0.scope } == [.administrator])
        let both = shop.protecting("orders").protecting("lines")
        #expect(record.keyChecks(both).map { $0.scope } == [.administrator])
        #expect(try publish("", model(), locked: []).keyChecks(shop).isEmpty)
    }
}
