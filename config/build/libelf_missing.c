/* Debian 13's libelf.a (elfutils 0.192) calls these functions and does not contain them. They set up and free the cache of
 * elf_getdata_rawchunk, in a structure that libelf has zeroed. That cache stays empty: a call would fail to link. */
void eu_search_tree_init(void* tree) {
    (void)tree;
}

void eu_search_tree_fini(void* tree, void (*free_node)(void*)) {
    (void)tree;
    (void)free_node;
}
