#include "go_asm.h"
#include "textflag.h"

// In all functions SI points to the text, DI is its length less 32, and AX is the current index. Y1 has quotes and Y2
// backslashes. No load reaches beyond the text.

DATA marks<>+0(SB)/4, $"\"\\,\x02"
GLOBL marks<>(SB), RODATA|NOPTR, $4

#define SETUP \
	MOVQ b_base+0(FP), SI; \
	MOVQ b_len+8(FP), DI; \
	SUBQ $32, DI; \
	MOVQ i+24(FP), AX; \
	VPBROADCASTB marks<>+0(SB), Y1; \
	VPBROADCASTB marks<>+1(SB), Y2

// LOAD loads 32 bytes at AX into Y0. Near the end it loads the last 32 bytes, and CX says how many of them precede AX.
#define LOAD(beyond) \
	MOVQ AX, CX; \
	MOVQ AX, DX; \
	CMPQ AX, DI; \
	CMOVQGT DI, DX; \
	SUBQ DX, CX; \
	CMPQ CX, $32; \
	JGE  beyond; \
	VMOVDQU (SI)(DX*1), Y0

// FIND sets a bit for each loaded byte from AX on that equals the bytes of a vector.
#define FIND(vector, bits) \
	VPCMPEQB Y0, vector, Y7; \
	VPMOVMSKB Y7, bits; \
	SHRXL CX, bits, bits

#define SPREAD(by) \
	MOVL BX, CX; \
	SHLL $by, CX; \
	XORL CX, BX

// brackets moves AX from an opening bracket behind the bracket that closes it, or sets it to -1. It keeps R12 to R14.
TEXT brackets<>(SB), NOSPLIT|NOFRAME, $0
	VPBROADCASTB (SI)(AX*1), Y5
	VPBROADCASTB marks<>+3(SB), Y6
	VPADDB Y5, Y6, Y6 // Both closing brackets are two code points above their openers.
	XORL R10, R10     // the depth
	XORL R11, R11     // -1 within a string

window:
	// A window ends before its first backslash.
	LOAD(open)
	FIND(Y1, BX)
	FIND(Y2, DX)
	FIND(Y5, R8)
	FIND(Y6, R9)
	TZCNTL DX, DX
	ORL    R8, R9
	BZHIL  DX, BX, BX
	BZHIL  DX, R9, R9

	// The prefix XOR of the quotes marks the bytes within strings.
	SPREAD(1)
	SPREAD(2)
	SPREAD(4)
	SPREAD(8)
	SPREAD(16)
	XORL    R11, BX
	MOVLQSX BX, R11
	SARQ    $63, R11
	ANDNL   R9, BX, R9
	JZ      advance

bracket:
	TZCNTL R9, CX
	SHRXL  CX, R8, BX
	ANDL   $1, BX
	LEAQ   -1(R10)(BX*2), R10
	TESTQ  R10, R10
	JZ     closed
	BLSRL  R9, R9
	JNZ    bracket

advance:
	CMPL DX, $32
	JNE  escape
	ADDQ $32, AX
	JMP  window

escape:
	// Only within a string does a backslash take the next byte with it.
	LEAQ 1(AX)(DX*1), AX
	SUBQ R11, AX
	JMP  window

closed:
	LEAQ 1(AX)(CX*1), AX
	RET

open:
	MOVQ $-1, AX
	RET

// func bracketsEnd(b []byte, i int) int
TEXT ·bracketsEnd(SB), NOSPLIT, $0-40
	SETUP
	CALL brackets<>(SB)
	VZEROUPPER
	MOVQ AX, ret+32(FP)
	RET

// func plainEnd(b []byte, i int) int
TEXT ·plainEnd(SB), NOSPLIT, $0-40
	SETUP

window:
	LOAD(beyond)
	VPCMPEQB  Y0, Y1, Y6
	VPCMPEQB  Y0, Y2, Y7
	VPOR      Y0, Y6, Y6 // The bytes beyond ASCII have the highest bit.
	VPOR      Y6, Y7, Y7
	VPMOVMSKB Y7, BX
	SHRXL     CX, BX, BX
	TZCNTL    BX, BX
	JCC       found
	ADDQ      $32, AX
	JMP       window

beyond:
	MOVQ b_len+8(FP), AX
	XORL BX, BX

found:
	ADDQ BX, AX
	VZEROUPPER
	MOVQ AX, ret+32(FP)
	RET

// MATCH jumps to found if the loaded bytes begin with the text of the key R13, whose size it puts into CX.
#define MATCH(found) \
	TESTQ R13, R13; \
	JZ    done; \
	MOVQ  Key_size(R13), CX; \
	VPCMPEQB Key_text(R13), Y0, Y7; \
	VPMOVMSKB Y7, BX; \
	NOTL   BX; \
	TZCNTL BX, BX; \
	LEAQ   -1(CX), DX; \
	CMPQ   DX, BX; \
	JCS    found

// func skipFields(b []byte, i int, previous *Key) (fields int, last *Key, end int)
TEXT ·skipFields(SB), NOSPLIT, $0-64
	SETUP
	VPBROADCASTB marks<>+2(SB), Y3
	MOVQ previous+32(FP), R12
	MOVQ AX, end+56(FP)
	XORL R14, R14

field:
	// The text must have room for the longest key, a blank, and the word false with its delimiter.
	LEAQ    7(AX), DX
	CMPQ    DX, DI
	JGT     done
	VMOVDQU (SI)(AX*1), Y0
	MOVQ    Key_next(R12), R13
	MATCH(key)
	MOVQ    (Key_next+8)(R12), R13
	MATCH(key)
	JMP     done

key:
	ADDQ CX, AX
	CMPB (SI)(AX*1), $' '
	JNE  value
	INCQ AX

value:
	MOVBLZX (SI)(AX*1), BX
	CMPL    BX, $'"'
	JNE     unquoted
	INCQ    AX

string:
	CMPQ      AX, DI
	JGT       tail
	VPCMPEQB  (SI)(AX*1), Y1, Y6
	VPCMPEQB  (SI)(AX*1), Y2, Y7
	VPOR      Y6, Y7, Y7
	VPMOVMSKB Y7, BX

special:
	TZCNTL BX, BX
	JCS    longer
	LEAQ   1(AX)(BX*1), AX
	CMPB   -1(SI)(AX*1), $'"'
	JEQ    skipped
	INCQ   AX
	JMP    string

longer:
	ADDQ $32, AX
	JMP  string

tail:
	LOAD(done)
	FIND(Y1, BX)
	FIND(Y2, DX)
	ORL DX, BX
	JMP special

unquoted:
	LEAL -48(BX), CX
	CMPL CX, $9
	JLS  number
	CMPL BX, $'-'
	JEQ  number
	CMPL BX, $'['
	JEQ  nested
	CMPL BX, $'{'
	JEQ  object
	MOVL (SI)(AX*1), BX
	ADDQ $4, AX
	CMPL BX, $0x65757274 // true
	JEQ  delimiter
	CMPL BX, $0x6c6c756e // null
	JEQ  delimiter
	CMPL -3(SI)(AX*1), $0x65736c61 // alse
	JNE  done
	INCQ AX
	CMPB BX, $'f'
	JEQ  delimiter
	JMP  done

number:
	// The bytes between the comma and the backslash include digits, the point and the minus, and no delimiter.
	CMPQ      AX, DI
	JGE       done
	VMOVDQU   (SI)(AX*1), Y0
	VPCMPGTB  Y3, Y0, Y6
	VPCMPGTB  Y0, Y2, Y7
	VPAND     Y6, Y7, Y7
	VPMOVMSKB Y7, BX
	NOTL      BX
	TZCNTL    BX, BX
	ADDQ      BX, AX

delimiter:
	CMPB (SI)(AX*1), $','
	JEQ  skipped
	JMP  done

object:
	CMPB Key_objects(R13), $0
	JEQ  done

nested:
	CALL  brackets<>(SB)
	TESTQ AX, AX
	JS    done

skipped:
	INCQ R14
	MOVQ R13, R12
	MOVQ AX, end+56(FP)
	CMPQ AX, DI
	JGT  done
	CMPB (SI)(AX*1), $','
	JNE  done
	INCQ AX
	CMPB (SI)(AX*1), $' '
	JNE  field
	INCQ AX
	JMP  field

done:
	VZEROUPPER
	MOVQ R14, fields+40(FP)
	MOVQ R12, last+48(FP)
	RET
