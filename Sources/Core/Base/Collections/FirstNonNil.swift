extension Sequence {
    /// The first result of `transform` that is not nil. It is called at most once for each element.
    ///
    /// `first` of a lazy `compactMap` calls it again for the element that it has found, and traps if the second result is
    /// nil. That happens when the closure reads state which another thread changes.
    @inlinable
    public func firstNonNil<Result>(_ transform: (Element) -> Result?) -> Result? {
        for element in self {
            if let result = transform(element) { return result }
        }
        return nil
    }
}
