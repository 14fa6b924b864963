#include "base/hex.h"

void text_print_hex(struct buffer *out, struct bytes text) {
    static const char DIGITS[] = "0123456789abcdef";
    for (uint32_t i = 0; i < text.size; i++)
        buffer_append(out, (char[]){DIGITS[text.data[i] >> 4], DIGITS[text.data[i] & 15]}, 2);
}

static int hex_digit(uint8_t c) {
    if (c >= '0' && c <= '9') return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

bool text_parse_hex(struct bytes digits, struct buffer *out) {
    if (digits.size % 2) return false;
    for (uint32_t i = 0; i < digits.size; i += 2) {
        int high = hex_digit(digits.data[i]), low = hex_digit(digits.data[i + 1]);
        if (high < 0 || low < 0) return false;
        uint8_t byte = (uint8_t)(high << 4 | low);
        buffer_append(out, &byte, 1);
    }
    return true;
}
