// The console's two saved pages: the sample dashboard, on which it opens, and a live one. They are saved through the
// HTTP API, as a user's would be.
internal import Base
internal import HTTPClient
internal import ServerConfiguration

struct DemoPages: Sendable {
    private static let dashboard = "Shop visits"
    private static let live = "Live orders"

    private static let models = [
        "visits": """
        {"time": "visited_at",
         "measures": [
           {"name": "revenue", "label": "Revenue", "sql": "sum(revenue)", "format": "USD"},
           {"name": "visits", "label": "Visits", "sql": "count(*)"},
           {"name": "conversion", "label": "Conversion rate", "format": "percent",
            "sql": "avg(CASE WHEN revenue > 0 THEN 1 ELSE 0 END)"},
           {"name": "visitors", "label": "Visitors", "sql": "count(DISTINCT user_id)"}],
         "columns": {
           "visited_at": {"label": "Time"}, "country": {"label": "Country"}, "device": {"label": "Device"},
           "channel": {"label": "Channel"}, "page": {"label": "Page"}, "revenue": {"format": "USD"},
           "product.category": {"label": "Category"}, "product.name": {"label": "Product"}}}
        """,
        LiveOrders.table: """
        {"time": "ordered_at",
         "measures": [
           {"name": "revenue", "label": "Revenue", "sql": "sum(amount)", "format": "USD"},
           {"name": "orders", "label": "Orders", "sql": "count(*)"}],
         "columns": {
           "ordered_at": {"label": "Time"}, "country": {"label": "Country"}, "channel": {"label": "Channel"},
           "amount": {"format": "USD"}}}
        """,
    ]

    /// Each is the query string of an Explore URL, with spaces for its plus signs.
    private static let pages = [
        dashboard: [
            "from=visits", "range=30d", "measure=model:revenue", "measure=model:visits", "measure=model:conversion",
            "measure=model:visitors", "dimension=country", "dimension=channel", "dimension=product.category",
            "dimension=device", "dimension=product.name", "dimension=page", "start=on", "next=\(live)",
            "tip=Click a country to filter every chart, or drag across one to zoom in.",
        ],
        live: [
            "from=\(LiveOrders.table)", "range=1h", "end=now", "compare=off", "live=on", "measure=model:revenue",
            "measure=model:orders", "dimension=country", "dimension=channel",
            "tip=A stream writes these orders into a table as they arrive. Open Streams to watch it work.",
        ],
    ]

    let server: ListenAddress

    /// Leaves alone what an earlier run has saved, since the user may have changed it. Blocks.
    func save() throws(LeibrixError) {
        let saved = try JSON.parse(utf8: try request("GET", "saved-pages"))
        let names = (saved.array ?? []).compactMap { $0["name"]?.string }
        guard !names.contains(where: { Self.pages[$0] != nil }) else { return }
        for (relation, model) in Self.models { _ = try request("POST", "models/\(relation)", model) }
        for (name, parameters) in Self.pages {
            let content = String(parameters.joined(separator: "&").map { $0 == " " ? "+" : $0 })
            let body: JSON = ["name": .string(name), "content": .string(content)]
            _ = try request("POST", "saved-pages", body.text())
        }
    }

    private func request(_ method: String, _ route: String, _ body: String = "") throws(LeibrixError) -> [UInt8] {
        guard let endpoint = HTTPEndpoint("http://\(server)/api/v1/\(route)") else {
            throw LeibrixError(.configuration, "\(server) is not an HTTP address", hint: "Give --http HOST:PORT.")
        }
        return try endpoint.request(method, fields: ["Content-Type: application/json"], body: body)
    }
}
