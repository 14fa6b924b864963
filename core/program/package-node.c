/* quorate-node as it lies beside libquorate.so in the Python package. The library has the `main` of quorate-node.c under
 * this name, which is no part of the ABI. */
int qrt_program_main(int argc, char **argv);

int main(int argc, char **argv) {
    return qrt_program_main(argc, argv);
}
