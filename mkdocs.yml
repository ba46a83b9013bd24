# The manual as a site: `mkdocs build --strict`, or `mkdocs serve`. docs/api.md lists what it needs.
site_name: SpiralTorch
site_description: Machine learning in hyperbolic space, with a toolkit for taxonomies
site_dir: build/site
use_directory_urls: false
hooks: [tools/site/hooks.py]
validation:
  omitted_files: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false
  features: [content.code.copy, content.tabs.link, navigation.sections, search.highlight]

markdown_extensions:
  - pymdownx.superfences
  - pymdownx.tabbed: {alternate_style: true}
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

plugins:
  - search
  - mkdocstrings:
      handlers:
        python:
          paths: [python]
          options:
            allow_inspection: false
            docstring_style: numpy
            docstring_options: {warnings: false}
            filters: ["!^_[^_]", "!^__(?!init__|call__|getitem__|len__|iter__|contains__)"]
            separate_signature: true
            show_if_no_docstring: true
            show_signature_annotations: true
            show_source: false

nav:
  - README.md
  - Getting started: [install.md, session.md, tutorial.md, concepts.md, migrating.md, examples.md, troubleshooting.md]
  - PyTorch: [pytorch.md, pytorch-deployment.md, pytorch-geoopt.md, pytorch-details.md]
  - Training stack:
      - geometry.md
      - tensors.md
      - nn.md
      - convolutions.md
      - training.md
      - data-loading.md
      - generation.md
      - optimisers.md
      - saving.md
      - recording.md
      - graphs.md
      - embedding-tables.md
      - fine-tuning.md
      - top-k.md
      - zspace.md
      - integrations.md
      - gpu.md
      - distributed.md
      - cpp.md
  - Taxonomy toolkit:
      - input-formats.md
      - file-formats.md
      - thesauri.md
      - visualisation.md
      - embeddings.md
      - construction.md
      - queries.md
      - updating.md
      - semantic.md
      - text-classification.md
      - few-shot.md
      - tabular.md
      - data-frames.md
      - serving.md
  - Reference: [cli.md, configuration.md, errors.md, limitations.md, api.md]
  - Benchmarks:
      - benchmarks/README.md
      - benchmarks/embeddings.md
      - benchmarks/semantic.md
      - benchmarks/classification.md
      - benchmarks/serving.md
      - benchmarks/cpu.md
      - benchmarks/torch-layers.md
      - benchmarks/gpu.md
      - benchmarks/distributed.md
  - Internals:
      - architecture.md
      - internals/embedding-algorithm.md
