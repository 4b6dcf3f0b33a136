extension String {
    /// A key for paths, which is equal only for equal bytes. Swift takes the composed and the decomposed "ü" for the
    /// same text, but to a file system or an object store they are two names.
    package var bytewise: String {
        utf8.count == utf16.count ? self : String(String.UnicodeScalarView(utf8.lazy.map { Unicode.Scalar($0) }))
    }
}
