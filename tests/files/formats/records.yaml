- &dog
  name: dog
  parent: mammal
  tags: [a, "b"]
- <<: *dog
  name: cat
- name: mammal
  parent: ~
  note: |
    warm
