import Glibc

/// The size of a seeded test: `short` usually, and `long` in `make soak`.
public func sized<Size>(_ short: Size, soak long: Size) -> Size {
    let isSoak = unsafe getenv("LEIBRIX_SOAK") != nil
    return isSoak ? long : short
}
