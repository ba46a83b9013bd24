repos:
  - repo: local
    hooks:
      - id: clang-format
        name: clang-format
        entry: clang-format-22 -i
        language: system
        types_or: [c++]
      - id: check-tree
        name: layers, file sizes, listed sources
        entry: python3 tools/check_tree.py
        language: system
        pass_filenames: false
      - id: ruff
        name: ruff
        entry: ruff check
        language: system
        types: [python]
      - id: codespell
        name: codespell
        entry: codespell
        language: system
        pass_filenames: false
