# The navigation is read from docs/README.md by hooks.py.
site_name: Leibrix manual
docs_dir: ../../docs
use_directory_urls: false
hooks: [hooks.py]
extra_css: [assets/manual.css]
extra_javascript: [assets/questions.js]

theme:
  name: material
  # No font is fetched: the site asks no other host for anything.
  font: false
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [navigation.tabs, navigation.prune, navigation.footer, search.highlight, content.code.copy]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: white
      toggle: {icon: material/weather-night, name: Switch to dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: black
      toggle: {icon: material/weather-sunny, name: Switch to light}

extra:
  generator: false

plugins:
  - search:
      # Also splits names such as `dataset_memory` and `leibrix.epochs`.
      separator: '[\s\-_.,:;()\[\]"/]+'

markdown_extensions:
  - tables
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      # The anchors that GitHub gives, so that one link works in both places.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
