internal import Base

/// grpc.reflection: the services of this server, and the descriptors of their messages.
struct ReflectionService: RPCService {
    static let names = ["grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection"]

    private static let notFound: Int64 = 5

    let name: String
    private let services: [String]

    init(_ name: String, _ services: [String]) {
        self.name = name
        self.services = services.sorted()
    }

    func answer(_ method: String, _ request: JSON, _ call: RPCCall) throws(LeibrixError) {
        let files = ProtoSchema.own.files
        if request["list_services"] != nil {
            let list = JSON.array(services.map { ["name": .string($0)] })
            return try call.send(response(request, "list_services_response", ["service": list]))
        }
        if let wanted = request["file_by_filename"]?.string, let file = files.first(where: { $0.name == wanted }) {
            return try call.send(response(request, "file_descriptor_response", described(file)))
        }
        if let symbol = request["file_containing_symbol"]?.string, let file = files.first(where: { $0.symbols.contains(symbol) }) {
            return try call.send(response(request, "file_descriptor_response", described(file)))
        }
        // No message here has extensions.
        let error: JSON = ["error_code": .integer(Self.notFound), "error_message": "there is nothing of that name"]
        try call.send(response(request, "error_response", error))
    }

    private func described(_ file: ProtoSchema.File) -> JSON { ["file_descriptor_proto": [.string(Base64.encode(file.bytes))]] }

    private func response(_ request: JSON, _ kind: String, _ answer: JSON) -> JSON {
        .object([.init("valid_host", request["host"] ?? ""), .init("original_request", request), .init(kind, answer)])
    }
}
