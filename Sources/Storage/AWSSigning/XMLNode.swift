internal import CExpat

/// An element of a small XML document, such as a page of a listing.
package struct XMLNode: Sendable {
    private static let depthMax: Int = 32
    private static let bytesMax: Int = 64 << 20

    package let name: String
    package private(set) var attributes: [String: String] = [:]
    package private(set) var children: [XMLNode] = []
    package private(set) var text: String = ""

    /// The first child of this name.
    package subscript(name: String) -> XMLNode? { children.first { $0.name == name } }

    package func all(_ name: String) -> [XMLNode] { children.filter { $0.name == name } }

    private final class Builder {
        /// The elements that have begun and not ended, after one that stands for the document.
        var path: [XMLNode] = [XMLNode(name: "")]
        var isTooDeep: Bool = false

        /// Returns nil once the document has been given up.
        static func of(_ data: UnsafeMutableRawPointer?) -> Builder? {
            guard let data = unsafe data else { return nil }
            let builder: Builder = unsafe Unmanaged<Builder>.fromOpaque(data).takeUnretainedValue()
            return builder.isTooDeep ? nil : builder
        }
    }

    /// Returns the root, or nil for a document that is cut, malformed, or past a limit.
    package static func parse(_ bytes: [UInt8]) -> XMLNode? {
        guard bytes.count <= bytesMax, let parser = unsafe XML_ParserCreate(nil) else { return nil }
        defer { unsafe XML_ParserFree(parser) }
        let builder: Builder = Builder()
        unsafe XML_SetUserData(parser, Unmanaged.passUnretained(builder).toOpaque())
        unsafe XML_SetStartElementHandler(parser) { data, name, attributes in
            guard let builder = unsafe Builder.of(data), let name = unsafe name else { return }
            var node: XMLNode = XMLNode(name: unsafe String(cString: name))
            var place: Int = 0
            while let key = unsafe attributes?[place], let value = unsafe attributes?[place + 1] {
                unsafe node.attributes[String(cString: key)] = String(cString: value)
                place += 2
            }
            builder.path.append(node)
            builder.isTooDeep = builder.path.count > XMLNode.depthMax
        }
        unsafe XML_SetEndElementHandler(parser) { data, _ in
            guard let builder = unsafe Builder.of(data), let node = builder.path.popLast() else { return }
            builder.path[builder.path.count - 1].children.append(node)
        }
        unsafe XML_SetCharacterDataHandler(parser) { data, start, count in
            guard let builder = unsafe Builder.of(data) else { return }
            let text: String = unsafe String(
                decoding: UnsafeRawBufferPointer(start: start, count: Int(count)), as: UTF8.self)
            builder.path[builder.path.count - 1].text += text
        }
        let status: XML_Status = unsafe bytes.withUnsafeBytes {
            unsafe XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), 1)
        }
        return !builder.isTooDeep && status == XML_STATUS_OK ? builder.path[0].children.first : nil
    }
}
