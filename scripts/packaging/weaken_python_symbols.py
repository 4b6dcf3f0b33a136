"""Makes the references of DuckDB's library to Python's API weak, in place.

  weaken_python_symbols.py LIBRARY

The library comes from a Python wheel, and names functions that it never calls here. With weak references it loads
without libpystub.so, whose stubs would shadow an interpreter that the embedding program loads later.
"""
import mmap
import struct
import sys

SECTION = struct.Struct("<4xI16xQQI20x")  # Elf64_Shdr: type, offset, size, link
SYMBOL = struct.Struct("<IBxH16x")  # Elf64_Sym: name, info, section
SHT_DYNSYM, SHN_UNDEF, STB_WEAK, INFO_OFFSET = 11, 0, 2, 4

with open(sys.argv[1], "r+b") as file, mmap.mmap(file.fileno(), 0) as image:
    table, count = struct.unpack_from("<40xQ12xH", image)  # Elf64_Ehdr: e_shoff, e_shnum
    sections = [SECTION.unpack_from(image, table + index * SECTION.size) for index in range(count)]
    _, start, size, link = next(section for section in sections if section[0] == SHT_DYNSYM)
    names = sections[link][1]
    for offset in range(start, start + size, SYMBOL.size):
        name, info, section = SYMBOL.unpack_from(image, offset)
        if section == SHN_UNDEF and image[names + name:names + name + 3].startswith((b"Py", b"_Py")):
            image[offset + INFO_OFFSET] = STB_WEAK << 4 | info & 0xF
